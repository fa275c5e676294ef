using System.Collections.Immutable;
using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Model;
using Swarm.Rpc.Dispatch;

namespace Swarm.Agent.Tests;

/// <summary>A node with an agent and a real journal, whose daemon can be stopped and started again.</summary>
/// <param name="folder">Directory of the journal; <c>null</c> to create one.</param>
internal sealed class AgentNode(string? folder = null) : IAsyncDisposable
{
    /// <summary>Time limit for conditions, which are normally met at once.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(1);

    /// <summary>Time by which the agent's clock advances with each check.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(20);

    private readonly string _folder = folder ?? Directory.CreateTempSubdirectory("agent-").FullName;
    private readonly FakeTimeProvider _time = new();
    private CancellationTokenSource? _daemon;
    private FileJournal? _journal;
    private Task _running = Task.CompletedTask;

    public ScriptedManager Manager { get; } = new();

    public ScriptedContainers Containers { get; } = new();

    public NodeAgent Agent { get; private set; } = null!;

    public List<ClusterUpdate> ClusterUpdates { get; } = [];

    public bool WorksAlone { get; init; }

    /// <summary>Attachments of standalone containers.</summary>
    public ImmutableArray<ContainerAttachment> Attachments { get; set; } = [];

    public static SwarmTask Assigned(string id, TaskState desired = TaskState.Running, ContainerSpec? container = null) =>
        new()
        {
            Id = id,
            ServiceId = "service",
            NodeId = "n1",
            DesiredState = desired,
            Spec = new TaskSpec { Container = container ?? new ContainerSpec { Image = "busybox" } },
            Status = new Model.TaskStatus { State = TaskState.Assigned },
        };

    public AgentNode Start()
    {
        _daemon = new CancellationTokenSource();
        _journal = new FileJournal(_folder);
        Agent = new NodeAgent(
            "n1",
            Manager,
            Containers,
            new NoNetworks(this),
            _journal,
            () => "n1:2377",
            _time,
            new Random(1),
            NullLoggerFactory.Instance
        )
        {
            WorksAlone = WorksAlone,
        };
        Agent.ClusterUpdated += ClusterUpdates.Add;
        _running = Agent.RunAsync(_daemon.Token);
        return this;
    }

    public async Task StopDaemonAsync()
    {
        _daemon?.Cancel();
        await _running;
        _daemon?.Dispose();
        _daemon = null;
        _journal?.Dispose();
        _journal = null;
    }

    /// <summary>Returns the tasks stored on the node's disk while no daemon is running.</summary>
    public IReadOnlyList<SwarmTask> LoadJournal()
    {
        using var journal = new FileJournal(_folder);
        return journal.Load();
    }

    /// <summary>Checks the condition repeatedly while the agent's clock advances.</summary>
    public async Task UntilAsync(string what, Func<bool> condition)
    {
        var watch = Stopwatch.StartNew();
        while (!condition())
        {
            if (watch.Elapsed > Limit)
            {
                var reported = Manager.Reported.Select(one => $"{one.TaskId} {one.Status.State} {one.Status.Message} {one.Status.Error}");
                throw new TimeoutException(
                    $"condition not met: {what}\nreported: {string.Join("; ", reported)}\n"
                        + $"calls: {string.Join("; ", Containers.Calls)}\nsessions: {Manager.Sessions}"
                );
            }

            _time.Advance(Tick);
            await Task.Delay(PollInterval);
        }
    }

    public Task PassAsync(TimeSpan time)
    {
        var end = _time.GetUtcNow() + time;
        return UntilAsync($"{time} has passed", () => _time.GetUtcNow() >= end);
    }

    public Task ReachesAsync(string task, TaskState state) => UntilAsync($"{task} is {state}", () => Manager.LastOf(task)?.State == state);

    public async ValueTask DisposeAsync()
    {
        await StopDaemonAsync();
        if (folder is null)
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    private sealed class NoNetworks(AgentNode node) : INodeNetworks
    {
        public ImmutableDictionary<string, NetworkTable> Tables => ImmutableDictionary<string, NetworkTable>.Empty;

        public ImmutableDictionary<string, string> Unsupported => ImmutableDictionary<string, string>.Empty;

        public ImmutableArray<ContainerAttachment> Attachments => node.Attachments;

        public Task ApplyAsync(string nodeId, ImmutableDictionary<string, NetworkTable> tables, CancellationToken cancellation) =>
            Task.CompletedTask;

        public Task<ImmutableArray<string>> GetDifferencesAsync(string networkId, CancellationToken cancellation) =>
            Task.FromResult(ImmutableArray<string>.Empty);

        ImmutableDictionary<string, string> INodeNetworks.Failed => Unsupported;
    }
}
