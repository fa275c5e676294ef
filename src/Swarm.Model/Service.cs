using MessagePack;

namespace Swarm.Model;

/// <summary>A service as requested by the user, with its current state.</summary>
[MessagePackObject]
public sealed record Service : VersionedRecord, IStoreObject
{
    [Key(0)]
    public string Id { get; init; } = "";

    [Key(1)]
    public Meta Meta { get; init; } = new();

    [Key(2)]
    public ServiceSpec Spec { get; init; } = new();

    [Key(3)]
    public ServiceSpec? PreviousSpec { get; init; }

    /// <summary>
    /// Store index at which <see cref="Spec"/> last changed. Tasks record the version they were created from.
    /// </summary>
    [Key(4)]
    public long SpecVersion { get; init; }

    /// <summary>Shows <see cref="Update"/> to clients and older managers. As in Docker, a change after its end clears it.</summary>
    [Key(5)]
    public UpdateStatus? UpdateStatus { get; init; }

    [Key(6)]
    public ServiceEndpoint Endpoint { get; init; } = new();

    /// <summary>
    /// Whether the user has removed the service. The record is deleted once its last task has stopped.
    /// </summary>
    [Key(7)]
    public bool PendingDelete { get; init; }

    /// <summary>The execution state of a job; <c>null</c> for other services.</summary>
    [Key(8)]
    public JobStatus? Job { get; init; }

    /// <summary>The runs of a service with a schedule; <c>null</c> for other services.</summary>
    [Key(9)]
    public CronStatus? Cron { get; init; }

    /// <summary>The state of a service that follows its image's tag; <c>null</c> if it never did.</summary>
    [Key(10)]
    public ImageUpdates? ImageUpdates { get; init; }

    /// <summary>The autoscaler's last change; <c>null</c> if it has made none.</summary>
    [Key(11)]
    public ScaleStatus? Scale { get; init; }

    [Key(12)]
    public ServiceHistory History { get; init; } = new();

    /// <summary>The latest update to the current revision; <c>null</c> if no task has needed one.</summary>
    [Key(13)]
    public ServiceUpdate? Update { get; init; }

    /// <summary>Set if this is the temporary job of `service run`.</summary>
    [Key(14)]
    public RunOrigin? Run { get; init; }

    /// <summary>The last revision whose dependencies were met, or 0. For a job, it is that iteration plus one.</summary>
    /// <remarks>A negative number stands for a revision that only a deployment may admit.</remarks>
    [Key(15)]
    public long Admitted { get; init; }

    /// <summary>Equals <see cref="SpecVersion"/> if the last request has changed nothing, and is 0 or lower otherwise.</summary>
    [Key(16)]
    public long RepeatedAt { get; init; }

    /// <summary>The name of the removed service whose data it has taken over, or empty. Its host names derive from that.</summary>
    [Key(17)]
    public string DataName { get; init; } = "";

    /// <summary>While it has no replicas: the sources that its replicas were writing to before, and may write to again.</summary>
    [Key(18)]
    public ImmutableArray<string> SplitSources { get; init; } = [];

    /// <summary>
    /// The ports that pass the firewalls of the nodes, because an earlier version has published them. While it is <c>null</c>, those are
    /// all allocated ones. It is not in <see cref="Endpoint"/>, which an older leader overwrites.
    /// </summary>
    [Key(19)]
    public ImmutableArray<PortConfig>? EarlierPorts { get; init; }

    /// <summary>A service being removed releases its name immediately.</summary>
    [IgnoreMember]
    public string? UniqueName => PendingDelete ? null : Spec.Annotations.Name;

    [IgnoreMember]
    public TableKind Table => TableKind.Service;

    public IStoreObject WithMeta(Meta meta) => this with { Meta = meta };
}

[MessagePackObject]
public sealed record ServiceSpec : VersionedRecord
{
    [Key(0)]
    public Annotations Annotations { get; init; } = new();

    [Key(1)]
    public TaskSpec Task { get; init; } = new();

    [Key(2)]
    public ServiceMode Mode { get; init; }

    /// <summary>Number of replicas, or for a replicated job the maximum number of concurrent tasks.</summary>
    [Key(3)]
    public ulong Replicas { get; init; } = 1;

    /// <summary>Replicated job: number of required completions.</summary>
    [Key(4)]
    public ulong TotalCompletions { get; init; }

    [Key(5)]
    public UpdateConfig? Update { get; init; }

    [Key(6)]
    public UpdateConfig? Rollback { get; init; }

    [Key(7)]
    public EndpointSpec? Endpoint { get; init; }

    [Key(8)]
    public ImmutableArray<NetworkAttachmentConfig> Networks { get; init; } = [];

    /// <summary>Durations in nanoseconds, by setting, for requests with a finer resolution than 100 ns.</summary>
    [Key(9)]
    public ImmutableSortedDictionary<string, long> FineDurations { get; init; } =
        ImmutableSortedDictionary<string, long>.Empty.WithComparers(StringComparer.Ordinal);

    /// <summary>Whether the request had only limits or only reservations. The API then does not add the other, empty half.</summary>
    [Key(10)]
    public bool HasHalfResources { get; init; }
}

public enum ServiceMode : byte
{
    Replicated = 0,
    Global = 1,
    ReplicatedJob = 2,
    GlobalJob = 3,
}

public static class ServiceModes
{
    /// <summary>Returns whether tasks run until they have succeeded once.</summary>
    public static bool IsJob(this ServiceMode mode) => mode is ServiceMode.ReplicatedJob or ServiceMode.GlobalJob;

    /// <summary>Returns whether there is one task per node.</summary>
    public static bool IsPerNode(this ServiceMode mode) => mode is ServiceMode.Global or ServiceMode.GlobalJob;
}

/// <summary>The execution state of a job.</summary>
[MessagePackObject]
public sealed record JobStatus : VersionedRecord
{
    /// <summary>
    /// Number of the current execution, starting at 0. Each `update --force` increments it. Tasks record the execution
    /// they belong to.
    /// </summary>
    [Key(0)]
    public long Iteration { get; init; }

    [Key(1)]
    public DateTimeOffset LastExecution { get; init; }

    /// <summary>Whether the job runs no task until its next execution, as between the runs of a schedule.</summary>
    [Key(2)]
    public bool IsHeld { get; init; }

    /// <summary>Whether a task that has begun runs to its end, even if the job is held or begins another execution.</summary>
    [Key(3)]
    public bool LetsTasksFinish { get; init; }

    /// <summary>Whether a <see cref="Deployment"/> has had the job, so that it also runs before automatic updates.</summary>
    [Key(4)]
    public bool IsDeployed { get; init; }
}

[MessagePackObject]
public sealed record UpdateConfig : VersionedRecord
{
    /// <summary>Number of tasks updated at the same time, or 0 for all.</summary>
    [Key(0)]
    public ulong Parallelism { get; init; }

    [Key(1)]
    public TimeSpan Delay { get; init; }

    [Key(2)]
    public FailureAction FailureAction { get; init; }

    [Key(3)]
    public TimeSpan Monitor { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Ratio from 0 to 1.</summary>
    [Key(4)]
    public double MaxFailureRatio { get; init; }

    [Key(5)]
    public UpdateOrder Order { get; init; }
}

public enum FailureAction : byte
{
    Pause = 0,
    Continue = 1,
    Rollback = 2,
}

public enum UpdateOrder : byte
{
    StopFirst = 0,
    StartFirst = 1,
}

[MessagePackObject]
public sealed record UpdateStatus : VersionedRecord
{
    [Key(0)]
    public UpdateState State { get; init; }

    [Key(1)]
    public DateTimeOffset? StartedAt { get; init; }

    [Key(2)]
    public DateTimeOffset? CompletedAt { get; init; }

    [Key(3)]
    public string Message { get; init; } = "";

    /// <summary>Whether this is a rebalance, which moves tasks to other nodes without changing the spec.</summary>
    [Key(4)]
    public bool IsRebalance { get; init; }

    /// <summary>The slots in which a new task has failed: their numbers, or the ids of a global service's nodes.</summary>
    [Key(5)]
    public ImmutableArray<string> FailedSlots { get; init; } = [];

    /// <summary>When the last of them failed.</summary>
    [Key(6)]
    public DateTimeOffset? FailedAt { get; init; }
}

public enum UpdateState : byte
{
    Unknown = 0,
    Updating = 1,
    Paused = 2,
    Completed = 3,
    RollbackStarted = 4,
    RollbackPaused = 5,
    RollbackCompleted = 6,
}

[MessagePackObject]
public sealed record EndpointSpec : VersionedRecord
{
    [Key(0)]
    public ResolutionMode Mode { get; init; }

    [Key(1)]
    public ImmutableArray<PortConfig> Ports { get; init; } = [];
}

public enum ResolutionMode : byte
{
    Vip = 0,
    DnsRoundRobin = 1,
}

[MessagePackObject]
public sealed record PortConfig : VersionedRecord
{
    [Key(0)]
    public string Name { get; init; } = "";

    [Key(1)]
    public PortProtocol Protocol { get; init; }

    [Key(2)]
    public int TargetPort { get; init; }

    /// <summary>The published port, or 0 to let the allocator choose.</summary>
    [Key(3)]
    public int PublishedPort { get; init; }

    [Key(4)]
    public PublishMode PublishMode { get; init; }
}

public enum PortProtocol : byte
{
    Tcp = 0,
    Udp = 1,
    Sctp = 2,
}

public enum PublishMode : byte
{
    Ingress = 0,
    Host = 1,
}

/// <summary>The addresses and ports allocated to a service.</summary>
[MessagePackObject]
public sealed record ServiceEndpoint : VersionedRecord
{
    [Key(0)]
    public EndpointSpec Spec { get; init; } = new();

    [Key(1)]
    public ImmutableArray<PortConfig> Ports { get; init; } = [];

    [Key(2)]
    public ImmutableArray<VirtualIp> VirtualIps { get; init; } = [];
}

[MessagePackObject]
public sealed record VirtualIp : VersionedRecord
{
    [Key(0)]
    public string NetworkId { get; init; } = "";

    /// <summary>The address in CIDR notation.</summary>
    [Key(1)]
    public string Address { get; init; } = "";
}

[MessagePackObject]
public sealed record NetworkAttachmentConfig : VersionedRecord
{
    /// <summary>The network ID.</summary>
    [Key(0)]
    public string Target { get; init; } = "";

    [Key(1)]
    public ImmutableArray<string> Aliases { get; init; } = [];

    [Key(2)]
    public ImmutableSortedDictionary<string, string> DriverOptions { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty.WithComparers(StringComparer.Ordinal);
}
