using System.Collections.Immutable;
using Swarm.Agent;
using Swarm.Model;

namespace Swarm.Simulation.World;

/// <summary>
/// Simulates a machine's containers: operations take time and sometimes fail. Containers survive the daemon but not the
/// machine.
/// </summary>
public sealed class ScriptedExecutor(SimulatedCluster world, string nodeId) : ITaskExecutor
{
    /// <summary>Where all nodes have mounted a file server.</summary>
    public const string Server = "/mnt/server";

    private readonly SortedDictionary<string, Container> _containers = new(StringComparer.Ordinal);

    public IEnumerable<string> Running => _containers.Where(one => one.Value.IsRunning).Select(one => one.Key);

    /// <summary>The tasks whose containers would answer a request now.</summary>
    public IEnumerable<SwarmTask> Serving =>
        _containers.Values.Where(container => container.IsRunning && IsHealthy(container)).Select(container => container.Task);

    /// <summary>Number of containers that have been started.</summary>
    public int Starts { get; private set; }

    public long MemoryBytes { get; set; } = 8L << 30;

    public bool IsDiskFull { get; set; }

    /// <summary>Whether preparations never end.</summary>
    public bool IsDiskHanging { get; set; }

    /// <summary>Selects the images whose containers fail at their start for now, as they do without their database.</summary>
    public Predicate<string> CannotStart { get; set; } = _ => false;

    /// <summary>Selects the images that the node cannot get for now.</summary>
    public Predicate<string> CannotPull { get; set; } = _ => false;

    /// <summary>Additional seconds of each pull, in which it keeps receiving data.</summary>
    public int PullSeconds { get; set; }

    /// <summary>Additional time that each container needs to stop.</summary>
    public TimeSpan StopTime { get; set; }

    public IEnumerable<string> All => _containers.Keys;

    /// <summary>Simulates a power cut: all containers stop, and their exit status is lost.</summary>
    /// <param name="losesStarts">Whether the record that a container was started had not reached the disk yet.</param>
    public void PowerCut(bool losesStarts)
    {
        foreach (var container in _containers.Values)
        {
            if (container.IsRunning)
            {
                world.Checks.OnOrder(nodeId, container.Task);
            }

            container.IsRunning = false;
            container.WasStarted &= !losesStarts;
            container.Ended = new TaskCompletionSource<TaskExit>();
        }
    }

    public void Kill(string taskId, int exitCode)
    {
        if (_containers.TryGetValue(taskId, out var container))
        {
            End(taskId, container, exitCode);
        }
    }

    /// <summary>Kills a container at the end of its lease.</summary>
    public void Expire(string taskId)
    {
        if (_containers.TryGetValue(taskId, out var container))
        {
            End(taskId, container, exitCode: 137, hasExpired: true);
        }
    }

    public Task<NodeDescription> DescribeAsync(CancellationToken cancellation) =>
        Task.FromResult(
            new NodeDescription
            {
                Release = ClusterLevel.Current,
                Hostname = Machine.Hostname,
                Platform = new Platform { Architecture = "x86_64", Os = "linux" },
                Resources = new Resources { NanoCpus = 4_000_000_000, MemoryBytes = MemoryBytes },
            }
        );

    public string? MissingDataOf(SwarmTask task) => task.ExclusiveVolumes.IsEmpty ? null : Machine.Volumes.MissingDataOf(task);

    public async Task PrepareAsync(SwarmTask task, TaskSecrets secrets, Action<string> progress, CancellationToken cancellation)
    {
        if (task.Spec.Container.Secrets.Any(one => !secrets.Secrets.ContainsKey(one.Id)))
        {
            throw new InvalidOperationException($"task {task.Id} was prepared without its secrets");
        }

        progress("pulling");
        if (IsDiskFull)
        {
            throw new TaskRejectedException("no space left on device");
        }

        if (IsDiskHanging)
        {
            await Task.Delay(TimeSpan.FromDays(1), world.Time, cancellation);
        }

        for (var second = 0; second < PullSeconds; second++)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), world.Time, cancellation);
            progress($"pulling ({second} MB)");
        }

        await SpendAsync(5, world.Random.Next(10) == 0 ? 3000 : 200, cancellation);
        if (
            task.Spec.Container.Image.Contains(SimulatedImages.Missing, StringComparison.Ordinal)
            || Fails(50)
            || CannotPull(task.Spec.Container.Image)
        )
        {
            throw new TaskRejectedException($"No such image: {task.Spec.Container.Image}");
        }

        var anonymous = AnonymousVolumesOf(task);
        var status = task.Status with { Container = new() { AnonymousMounts = KeptVolumes.Format(anonymous) } };
        _containers.TryAdd(task.Id, new Container(task with { Status = status }));
        foreach (var name in task.ExclusiveVolumes.Union(anonymous.Select(volume => volume.Name)))
        {
            Machine.Volumes.Mount(name);
        }
    }

    public async Task<ContainerStatus> StartAsync(SwarmTask task, CancellationToken cancellation)
    {
        var container = _containers[task.Id];
        if (container.IsRunning)
        {
            return Status(task.Id, 0);
        }

        if (world.ChecksLaws)
        {
            world.Checks.OnStart(nodeId, task, container.WasStarted);
        }

        container.WasStarted = true;
        container.IsRunning = true;
        container.StartedAt = world.Time.Elapsed;
        Starts++;
        AnonymousVolumesOf(task).ForEach(volume => Machine.Volumes.Mount(volume.Name).Orders++);
        world.Checks.OnOrder(nodeId, task);
        await SpendAsync(2, 100, cancellation);
        if (Fails(50) || SimulatedImages.NameOf(task.Spec) == SimulatedImages.Broken || CannotStart(task.Spec.Container.Image))
        {
            throw new TaskFailedException("unhealthy container");
        }

        return Status(task.Id, 0);
    }

    public async Task BecomeHealthyAsync(SwarmTask task, CancellationToken cancellation)
    {
        var container = _containers[task.Id];
        if (SimulatedImages.NameOf(task.Spec) == SimulatedImages.Hanging)
        {
            await container.Ended.Task.WaitAsync(cancellation);
        }
        else if (!IsHealthy(container))
        {
            await ReachAgeAsync(container, SimulatedImages.StartTime, cancellation);
        }

        if (!IsHealthy(container) || (!container.IsRunning && task.JobIteration is null))
        {
            throw new TaskFailedException("unhealthy container");
        }
    }

    /// <summary>
    /// Waits for the container to exit. A job's container exits by itself after a while, sometimes with an error.
    /// </summary>
    public async Task<TaskExit> WaitAsync(SwarmTask task, CancellationToken cancellation)
    {
        var container = _containers[task.Id];
        if (task.JobIteration is not null && container.IsRunning && SimulatedImages.NameOf(task.Spec) != SimulatedImages.EndlessJob)
        {
            await SpendAsync(20, 3000, cancellation);
            if (SimulatedImages.NameOf(task.Spec) == SimulatedImages.LongJob)
            {
                await ReachAgeAsync(container, SimulatedImages.LongJobTime, cancellation);
            }

            End(task.Id, container, Fails(4) || SimulatedImages.NameOf(task.Spec) == SimulatedImages.FailingJob ? 1 : 0);
        }

        if (
            SimulatedImages.NameOf(task.Spec) is (SimulatedImages.Crashing or SimulatedImages.Leaking or SimulatedImages.Brief) and var name
        )
        {
            await ReachAgeAsync(
                container,
                name == SimulatedImages.Leaking ? SimulatedImages.LateCrashTime : SimulatedImages.CrashTime,
                cancellation
            );
            End(task.Id, container, name == SimulatedImages.Brief ? 0 : 1);
        }

        return await container.Ended.Task.WaitAsync(cancellation);
    }

    public async Task<ContainerStatus?> StopAsync(SwarmTask task, CancellationToken cancellation)
    {
        if (!_containers.TryGetValue(task.Id, out var container) || !container.IsRunning)
        {
            return null;
        }

        await Task.Delay(StopTime, world.Time, cancellation);
        await SpendAsync(5, world.Random.Next(10) == 0 ? 5000 : 200, cancellation);
        if (Fails(20))
        {
            throw new IOException("the runtime did not answer");
        }

        End(task.Id, container, 143);
        return Status(task.Id, 143);
    }

    public async Task RemoveAsync(string taskId, CancellationToken cancellation)
    {
        if (_containers.TryGetValue(taskId, out var container) && container.IsRunning)
        {
            throw new InvalidOperationException($"task {taskId} was removed while running");
        }

        await SpendAsync(1, 50, cancellation);
        _containers.Remove(taskId);
    }

    public Task<IReadOnlyList<RecoveredTask>> ListAsync(CancellationToken cancellation)
    {
        // A container also crashes while no daemon waits for it.
        foreach (var (id, container) in _containers.Where(one => SimulatedImages.NameOf(one.Value.Task.Spec) == SimulatedImages.Crashing))
        {
            if (container.StartedAt + SimulatedImages.CrashTime <= world.Time.Elapsed)
            {
                End(id, container, 1);
            }
        }

        return Task.FromResult<IReadOnlyList<RecoveredTask>>([
            .. _containers.Select(one => new RecoveredTask(
                one.Key,
                one.Value.IsRunning,
                Status(one.Key, 0),
                one.Value.Ended.Task.IsCompleted ? one.Value.Ended.Task.Result : null
            )),
        ]);
    }

    /// <summary>The tasks of all running containers.</summary>
    internal IEnumerable<SwarmTask> RunningTasks =>
        _containers.Values.Where(container => container.IsRunning).Select(container => container.Task);

    private Machine Machine => world.Machines.Single(machine => machine.Id == nodeId);

    bool ITaskExecutor.LacksImageOf(SwarmTask task) => false;

    Task ITaskExecutor.PullAsync(SwarmTask task, Action<long> received, CancellationToken cancellation) => Task.CompletedTask;

    ImmutableArray<PortConfig> ITaskExecutor.PortsOf(SwarmTask task) => task.Status.HostPorts;

    Task ITaskExecutor.BecomeHealthyAsync(SwarmTask task, Action<string> spared, CancellationToken cancellation) =>
        BecomeHealthyAsync(task, cancellation);

    Task<string> ITaskExecutor.LastOutputAsync(SwarmTask task, CancellationToken cancellation) => Task.FromResult("");

    Task ITaskExecutor.DiscardAsync(string taskId, CancellationToken cancellation) => RemoveAsync(taskId, cancellation);

    Task ITaskExecutor.DisconnectAsync(SwarmTask task, CancellationToken cancellation) => Task.CompletedTask;

    private bool IsHealthy(Container container) =>
        SimulatedImages.NameOf(container.Task.Spec) switch
        {
            SimulatedImages.Slow => world.Time.Elapsed >= container.StartedAt + SimulatedImages.StartTime,
            SimulatedImages.Broken or SimulatedImages.Unhealthy or SimulatedImages.Hanging => false,
            _ => true,
        };

    private Task ReachAgeAsync(Container container, TimeSpan age, CancellationToken cancellation)
    {
        var left = Math.Ceiling((container.StartedAt + age - world.Time.Elapsed).TotalMilliseconds);
        return Task.Delay(TimeSpan.FromMilliseconds(Math.Max(0, left)), world.Time, cancellation);
    }

    private void End(string id, Container container, int exitCode, bool hasExpired = false)
    {
        if (container.IsRunning)
        {
            world.Checks.OnOrder(nodeId, container.Task);
            container.IsRunning = false;
            container.Ended.TrySetResult(new TaskExit(Status(id, exitCode), "", IsExitUnknown: hasExpired));
        }
    }

    /// <summary>The image "volume" has one, and writes to it at each start.</summary>
    private static List<(string Name, string Target)> AnonymousVolumesOf(SwarmTask task)
    {
        if (SimulatedImages.NameOf(task.Spec) != "volume")
        {
            return [];
        }

        var own = $"{task.ServiceName}_{Convert.ToHexStringLower(System.Text.Encoding.ASCII.GetBytes(task.Id[..6]))}";
        return [KeptVolumes.Parse(task.InheritedVolumes).FirstOrDefault((own, "/db"))];
    }

    private ContainerStatus Status(string id, int exitCode) =>
        new()
        {
            ContainerId = "c-" + id,
            ExitCode = exitCode,
            AnonymousMounts = _containers[id].WasStarted ? _containers[id].Task.Status.Container!.AnonymousMounts : "",
            Storage = _containers[id].WasStarted ? StorageList.Format(_containers[id].Task.Spec.Container.Mounts.Select(StorageOf)) : "",
        };

    private Storage StorageOf(Mount mount) =>
        mount switch
        {
            { ReadOnly: true } => Storage.None,
            { Type: MountType.Bind } => MountPaths.Contains(Server, mount.Source) ? Storage.ServerPath : Storage.Path,
            { VolumeDriver.Options.IsEmpty: false } => Storage.ServerVolume,
            { Source: "" } => Storage.None,
            _ => Machine.Volumes.Live(mount.Source)?.IsDevice == true ? Storage.Volume : Storage.Plain,
        };

    private bool Fails(int oneIn) => world.IsFaulty && world.Random.Next(oneIn) == 0;

    private Task SpendAsync(int min, int max, CancellationToken cancellation) =>
        Task.Delay(TimeSpan.FromMilliseconds(world.Random.Next(min, max)), world.Time, cancellation);

    private sealed class Container(SwarmTask task)
    {
        internal SwarmTask Task { get; } = task;

        internal bool WasStarted { get; set; }

        internal TimeSpan StartedAt { get; set; }

        internal bool IsRunning { get; set; }

        internal TaskCompletionSource<TaskExit> Ended { get; set; } = new();
    }
}
