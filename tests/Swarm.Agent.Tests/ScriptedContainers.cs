using System.Collections.Concurrent;
using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Agent.Tests;

/// <summary>
/// Containers that follow each instruction at once unless the test delays them. They survive a restart of the agent.
/// </summary>
internal sealed class ScriptedContainers : ITaskExecutor
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, FakeContainer> _containers = new();
    private readonly List<string> _calls = [];

    /// <summary>Images that no registry has.</summary>
    public HashSet<string> Missing { get; } = [];

    /// <summary>While set, preparations wait for it.</summary>
    public TaskCompletionSource? Pulls { get; set; }

    /// <summary>While set, containers with a health check wait for it to become healthy.</summary>
    public TaskCompletionSource? Health { get; set; }

    /// <summary>An image whose download never ends.</summary>
    public string? Slow { get; set; }

    /// <summary>Tells the last task that began to download it how many bytes have arrived.</summary>
    public Action<long>? Receive { get; private set; }

    /// <summary>Number of stops that fail before one succeeds.</summary>
    public int FailingStops { get; set; }

    /// <summary>All calls in order, such as "prepare t1", "start t1", "stop t1" and "remove t1".</summary>
    public IReadOnlyList<string> Calls
    {
        get
        {
            lock (_lock)
            {
                return [.. _calls];
            }
        }
    }

    /// <summary>The highest number of concurrent preparations.</summary>
    public int MostPreparing { get; private set; }

    public IReadOnlyList<string> Running
    {
        get
        {
            lock (_lock)
            {
                return [.. _containers.Where(one => one.Value.IsRunning).Select(one => one.Key).Order(StringComparer.Ordinal)];
            }
        }
    }

    public IReadOnlyList<string> All
    {
        get
        {
            lock (_lock)
            {
                return [.. _containers.Keys.Order(StringComparer.Ordinal)];
            }
        }
    }

    /// <summary>The secrets and configs of the task's last preparation.</summary>
    public (SwarmTask Task, TaskSecrets Secrets) GivenTo(string task) => _containers[task].Given;

    /// <summary>Creates a container, as if by an earlier daemon.</summary>
    public void AddExisting(string task, bool running) => _containers[task] = new FakeContainer { IsRunning = running };

    public void End(string task, int exitCode)
    {
        lock (_lock)
        {
            var container = _containers[task];
            container.IsRunning = false;
            container.Ended.TrySetResult(new TaskExit(new ContainerStatus { ContainerId = "c-" + task, ExitCode = exitCode }, ""));
        }
    }

    /// <summary>The container keeps running.</summary>
    public void FailHealthCheck(string task) =>
        _containers[task].Ended.SetResult(new TaskExit(new ContainerStatus(), "sick") { Obstacle = TaskObstacle.Unhealthy });

    /// <summary>Simulates a power failure: nothing is running, and no exit was observed.</summary>
    public void PowerCut()
    {
        foreach (var container in _containers.Values)
        {
            container.IsRunning = false;
        }
    }

    public Task<NodeDescription> DescribeAsync(CancellationToken cancellation) => Task.FromResult(new NodeDescription { Hostname = "n1" });

    public bool LacksImageOf(SwarmTask task) => task.Spec.Container.Image == Slow;

    public Task PullAsync(SwarmTask task, Action<long> received, CancellationToken cancellation)
    {
        Record("pull", task.Id);
        Receive = received;
        return Task.Delay(Timeout.Infinite, cancellation);
    }

    public async Task PrepareAsync(SwarmTask task, TaskSecrets secrets, Action<string> progress, CancellationToken cancellation)
    {
        if (LacksImageOf(task))
        {
            await PullAsync(task, _ => { }, cancellation);
        }

        Record("prepare", task.Id);
        Task pulled;
        lock (_lock)
        {
            _preparing++;
            MostPreparing = Math.Max(MostPreparing, _preparing);
            pulled = Pulls?.Task ?? Task.CompletedTask;
        }

        try
        {
            progress("pulling");
            await pulled.WaitAsync(cancellation);
        }
        finally
        {
            lock (_lock)
            {
                _preparing--;
            }
        }

        if (Missing.Contains(task.Spec.Container.Image))
        {
            throw new TaskRejectedException($"No such image: {task.Spec.Container.Image}");
        }

        lock (_lock)
        {
            _containers.TryAdd(task.Id, new FakeContainer());
            _containers[task.Id].Given = (task, secrets);
        }
    }

    public Task<ContainerStatus> StartAsync(SwarmTask task, CancellationToken cancellation)
    {
        Record("start", task.Id);
        lock (_lock)
        {
            _containers[task.Id].IsRunning = true;
            _containers[task.Id].Ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        return Task.FromResult(new ContainerStatus { ContainerId = "c-" + task.Id });
    }

    public async Task BecomeHealthyAsync(SwarmTask task, CancellationToken cancellation)
    {
        if (task.Spec.Container.Healthcheck is not null && Health is { } health)
        {
            await health.Task.WaitAsync(cancellation);
        }
    }

    public Task<TaskExit> WaitAsync(SwarmTask task, CancellationToken cancellation) =>
        _containers[task.Id].Ended.Task.WaitAsync(cancellation);

    public Task<ContainerStatus?> StopAsync(SwarmTask task, CancellationToken cancellation)
    {
        Record("stop", task.Id);
        if (FailingStops-- > 0)
        {
            throw new IOException("the runtime did not respond");
        }

        if (!_containers.TryGetValue(task.Id, out var container))
        {
            return Task.FromResult<ContainerStatus?>(null);
        }

        End(task.Id, 143);
        return Task.FromResult<ContainerStatus?>(container.Ended.Task.Result.Container);
    }

    /// <summary>The tasks whose containers were removed without their volumes.</summary>
    public ConcurrentQueue<string> Discarded { get; } = [];

    public Task DiscardAsync(string taskId, CancellationToken cancellation)
    {
        Discarded.Enqueue(taskId);
        return RemoveAsync(taskId, cancellation);
    }

    public Task RemoveAsync(string taskId, CancellationToken cancellation)
    {
        Record("remove", taskId);
        lock (_lock)
        {
            _containers.TryRemove(taskId, out _);
        }

        return Task.CompletedTask;
    }

    public Task<IReadOnlyList<RecoveredTask>> ListAsync(CancellationToken cancellation)
    {
        lock (_lock)
        {
            return Task.FromResult<IReadOnlyList<RecoveredTask>>([
                .. _containers
                    .ToArray()
                    .OrderBy(one => one.Key, StringComparer.Ordinal)
                    .Select(one => new RecoveredTask(
                        one.Key,
                        one.Value.IsRunning,
                        new ContainerStatus { ContainerId = "c-" + one.Key },
                        one.Value.Ended.Task.IsCompleted ? one.Value.Ended.Task.Result : null
                    )),
            ]);
        }
    }

    string? ITaskExecutor.MissingDataOf(SwarmTask task) => null;

    ImmutableArray<PortConfig> ITaskExecutor.PortsOf(SwarmTask task) => task.Status.HostPorts;

    Task ITaskExecutor.BecomeHealthyAsync(SwarmTask task, Action<string> spared, CancellationToken cancellation) =>
        BecomeHealthyAsync(task, cancellation);

    Task<string> ITaskExecutor.LastOutputAsync(SwarmTask task, CancellationToken cancellation) => Task.FromResult("");

    Task ITaskExecutor.DisconnectAsync(SwarmTask task, CancellationToken cancellation) => Task.CompletedTask;

    private void Record(string what, string task)
    {
        lock (_lock)
        {
            _calls.Add($"{what} {task}");
        }
    }

    private int _preparing;

    private sealed class FakeContainer
    {
        internal bool IsRunning { get; set; }

        internal (SwarmTask Task, TaskSecrets Secrets) Given { get; set; }

        internal TaskCompletionSource<TaskExit> Ended { get; set; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
