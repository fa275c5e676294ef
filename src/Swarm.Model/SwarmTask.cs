using MessagePack;

namespace Swarm.Model;

/// <summary>
/// The observed state of a task. From Assigned on it only increases (see <see cref="TaskStates"/>), so the order of the values is
/// significant. The gaps allow for additional states.
/// </summary>
public enum TaskState : ushort
{
    New = 0,
    Pending = 64,
    Assigned = 192,
    Accepted = 256,
    Preparing = 320,
    Ready = 384,
    Starting = 448,
    Running = 512,
    Complete = 576,
    Shutdown = 640,
    Failed = 704,
    Rejected = 768,

    /// <summary>Desired state only: stop the task, then delete its record.</summary>
    Remove = 800,
    Orphaned = 832,
}

public static class TaskStates
{
    public static bool IsTerminal(this TaskState state) => state > TaskState.Running;
}

/// <summary>
/// One attempt to run a replica of a service in a slot, or on a node for a global service. One that has ended never runs again.
/// </summary>
[MessagePackObject]
public sealed record SwarmTask : VersionedRecord, IStoreObject
{
    [Key(0)]
    public string Id { get; init; } = "";

    [Key(1)]
    public Meta Meta { get; init; } = new();

    [Key(2), Shared]
    public string ServiceId { get; init; } = "";

    /// <summary>The slot, starting at 1, or 0 for a global service.</summary>
    [Key(3)]
    public ulong Slot { get; init; }

    /// <summary>Empty until the task is scheduled.</summary>
    [Key(4), Shared]
    public string NodeId { get; init; } = "";

    [Key(5), Shared]
    public TaskSpec Spec { get; init; } = new();

    /// <summary>The <see cref="Service.SpecVersion"/> from which the task was created.</summary>
    [Key(6)]
    public long SpecVersion { get; init; }

    [Key(7)]
    public TaskStatus Status { get; init; } = new();

    /// <summary>Written by managers only: Ready (wait), Running, Shutdown or Remove.</summary>
    [Key(8)]
    public TaskState DesiredState { get; init; }

    /// <summary>service.slot.id or service.node.id, assigned at creation.</summary>
    [Key(9)]
    public string Name { get; init; } = "";

    [Key(10), Shared]
    public ImmutableSortedDictionary<string, string> ServiceLabels { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty.WithComparers(StringComparer.Ordinal);

    [Key(11), Shared]
    public string ServiceName { get; init; } = "";

    /// <summary>
    /// The <see cref="JobStatus.Iteration"/> of a job's task; <c>null</c> for other tasks. The desired state of a job's
    /// task stays Running even after it has completed.
    /// </summary>
    [Key(12)]
    public long? JobIteration { get; init; }

    /// <summary>The node's generic resources assigned by the scheduler to fulfill the reservations.</summary>
    [Key(13)]
    public ImmutableArray<GenericResource> AssignedGeneric { get; init; } = [];

    /// <summary>
    /// Whether the task runs well but should move to another node. It is replaced as in a start-first update.
    /// </summary>
    [Key(14)]
    public bool IsRelocating { get; init; }

    /// <summary>Attachments to cluster networks, assigned by the allocator.</summary>
    [Key(15)]
    public ImmutableArray<NetworkAttachment> Networks { get; init; } = [];

    /// <summary>Number of tasks directly before this one in its slot that had the same spec and ended by themselves.</summary>
    [Key(16)]
    public long Restarts { get; init; }

    /// <summary>The volumes that bind the task to its node. It does not start while a predecessor uses one of them.</summary>
    [Key(17)]
    public ImmutableArray<string> ExclusiveVolumes { get; init; } = [];

    /// <summary>The task that still had the slot when this one was created to succeed it, or empty.</summary>
    [Key(18)]
    public string PredecessorId { get; init; } = "";

    /// <summary>Whether the task was given up before it got the slot from its predecessor.</summary>
    [Key(19)]
    public bool IsWithdrawn { get; init; }

    /// <summary>How long the task had been running at its last report.</summary>
    [Key(20)]
    public TimeSpan Uptime { get; init; }

    /// <summary>Whether the task was placed while many nodes were off, and may move when they are back.</summary>
    [Key(21)]
    public bool IsProvisional { get; init; }

    /// <summary>The copy that the node must have for each of <see cref="ExclusiveVolumes"/>, or empty for a new volume.</summary>
    [Key(22)]
    public ImmutableArray<string> VolumeCopyIds { get; init; } = [];

    /// <summary>The number of the service's revision that it runs, or 0 if that is unknown.</summary>
    [Key(23)]
    public int Revision { get; init; }

    /// <summary>When the restart delay began that the task waits for; <c>null</c> if it waits for none.</summary>
    [Key(24)]
    public DateTimeOffset? DelayedSince { get; init; }

    /// <summary>Whether an update gave this successor its revision, because that of its predecessor did not start elsewhere.</summary>
    [Key(25)]
    public bool IsFallback { get; init; }

    /// <summary>Set only on its node: <see cref="Cluster.Recoveries"/> of the last leader that has assigned the task.</summary>
    [Key(26)]
    public long? Recoveries { get; init; }

    /// <summary>Set for the task of `service run`. It has its origin's <see cref="ServiceName"/>, under which data is recorded.</summary>
    [Key(27)]
    public RunOrigin? Run { get; init; }

    /// <summary>The anonymous volumes of its slot, like <see cref="KeptVolumes.Mounts"/>.</summary>
    [Key(28)]
    public string InheritedVolumes { get; init; } = "";

    /// <summary>Whether a task with volumes got its node during an update or rollback. It fails if its files cannot arrive.</summary>
    [Key(29)]
    public bool NeedsItsFiles { get; init; }

    /// <summary>How the last of the tasks ended that <see cref="Restarts"/> counts. Its own record may be deleted at once.</summary>
    [Key(30)]
    public TaskEnd? EarlierEnd { get; init; }

    /// <summary>Whether the task is overdue to stop, and its replacement serves beside it. It then counts as gone.</summary>
    [Key(31)]
    public bool IsOvertaken { get; init; }

    /// <summary>The room that the task's slot had, and keeps until the task has a node. It means nothing afterwards.</summary>
    [Key(32)]
    public KeptPlace? KeptPlace { get; init; }

    /// <summary>Whether a task that <see cref="IsRelocating"/> leaves for another one. It moves by its service's update order.</summary>
    [Key(33)]
    public bool MakesRoom { get; init; }

    /// <summary>Whether its service had a single replica when the task was created.</summary>
    [Key(34)]
    public bool IsSingle { get; init; }

    /// <summary>The host name that the task gets if it owns data.</summary>
    [Key(35), Shared]
    public string DataHostname { get; init; } = "";

    /// <summary>The mounts whose data its slot has on file servers, as a <see cref="StorageList"/>. Its node must reach them.</summary>
    [Key(36), Shared]
    public string ExpectedStorage { get; init; } = "";

    /// <summary>The ports of the task's own node that obey its firewall. Earlier versions had none.</summary>
    [Key(37)]
    public ImmutableArray<PortConfig> GuardedPorts { get; init; } = [];

    /// <summary>Why the task got its node, or its room while it awaits addresses. A leader of 1.4 leaves it <c>null</c>.</summary>
    [Key(38)]
    public PlacementReason? PlacementReason { get; init; }

    /// <summary>Whether an earlier task of its slot has had a node. The slot then has a claim on addresses.</summary>
    [Key(39)]
    public bool SlotHadNode { get; init; }

    /// <summary>Whether the task waits for the scheduler. One without addresses is New, with the scheduler's obstacle.</summary>
    [IgnoreMember]
    public bool IsPending =>
        Status is { State: TaskState.Pending } or { State: TaskState.New, Obstacle: not (TaskObstacle.None or TaskObstacle.Allocation) };

    /// <summary>The state that users see. A task that waits for a node is pending, with or without addresses.</summary>
    [IgnoreMember]
    public TaskState ShownState => IsPending ? TaskState.Pending : Status.State;

    /// <summary>Whether the task owns what it writes. Older managers have said so with a label.</summary>
    [IgnoreMember]
    public bool KeepsData => IsSingle || (Slot == 1 && ServiceLabels.ContainsKey(ProjectLabels.KeepsVolumes));

    [IgnoreMember]
    public string? UniqueName => null;

    [IgnoreMember]
    public TableKind Table => TableKind.Task;

    public IStoreObject WithMeta(Meta meta) => this with { Meta = meta };
}

[MessagePackObject]
public sealed record KeptPlace : VersionedRecord
{
    [Key(0), Shared]
    public string NodeId { get; init; } = "";

    /// <summary>
    /// The task that had the room. It may still be stopping, and its record may be deleted as soon as it has ended. For room that was
    /// found for a task without addresses, it is that task.
    /// </summary>
    [Key(1)]
    public string TaskId { get; init; } = "";

    /// <summary>The <see cref="SwarmTask.AssignedGeneric"/> of that task.</summary>
    [Key(2)]
    public ImmutableArray<GenericResource> Generic { get; init; } = [];

    [Key(3)]
    public Resources? Reservations { get; init; }

    [Key(4)]
    public ImmutableArray<PortConfig> HostPorts { get; init; } = [];
}

[MessagePackObject]
public sealed record TaskEnd : VersionedRecord
{
    [Key(0), Shared]
    public string NodeId { get; init; } = "";

    /// <summary>The last status, without its output.</summary>
    [Key(1)]
    public TaskStatus Status { get; init; } = new();

    [Key(2)]
    public TimeSpan Uptime { get; init; }

    /// <summary>The length of the slot's series of crashes after a long run, up to this end. Older managers did not count them.</summary>
    [Key(3)]
    public int LateCrashes { get; init; }
}
