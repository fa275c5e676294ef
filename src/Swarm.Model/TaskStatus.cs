using MessagePack;

namespace Swarm.Model;

/// <summary>The last observed status of a task.</summary>
[MessagePackObject]
public sealed record TaskStatus : VersionedRecord
{
    [Key(0)]
    public TaskState State { get; init; }

    /// <summary>The time of day on the node that wrote the status. It is only displayed.</summary>
    [Key(1)]
    public DateTimeOffset Timestamp { get; init; }

    /// <summary>Describes the current activity, such as "started" or "pending task scheduling".</summary>
    [Key(2), Shared]
    public string Message { get; init; } = "";

    /// <summary>Describes the problem, such as "no suitable node (...)", or empty if there is none.</summary>
    [Key(3), Shared]
    public string Error { get; init; } = "";

    [Key(4)]
    public ContainerStatus? Container { get; init; }

    [Key(5)]
    public ImmutableArray<PortConfig> HostPorts { get; init; } = [];

    /// <summary>
    /// Whether the exit was not observed, for example because the node lost power. The scheduler then does not count it
    /// as a failure on that node.
    /// </summary>
    [Key(6)]
    public bool IsExitUnknown { get; init; }

    /// <summary>The last lines of a failed task or health check. With secrets, a task's are withheld, and a check's are masked.</summary>
    [Key(7)]
    public string Output { get; init; } = "";

    /// <summary>What <see cref="Error"/> or <see cref="Message"/> says, as far as a decision depends on it.</summary>
    [Key(8)]
    public TaskObstacle Obstacle { get; init; }

    /// <summary>How long the task has been up, or <c>null</c> if the reporting daemon has not seen all of that.</summary>
    [Key(9)]
    public TimeSpan? Uptime { get; init; }

    /// <summary>The store's time at which the node's report was recorded, or <c>null</c> if an older version did that.</summary>
    [Key(10)]
    public DateTimeOffset? ReportedAt { get; init; }

    /// <summary>Whether the task runs, and has not failed its health check.</summary>
    [IgnoreMember]
    public bool IsUp => State == TaskState.Running && Obstacle != TaskObstacle.Unhealthy;

    /// <summary>The error with the output.</summary>
    [IgnoreMember]
    public string Cause => Output.Length > 0 ? $"{Error}: {Output}" : Error;

    /// <summary>Returns whether two tasks cannot run on one node because of their ports.</summary>
    public bool SharesHostPortWith(TaskStatus other) =>
        !HostPorts.IsDefaultOrEmpty
        && !other.HostPorts.IsDefaultOrEmpty
        && HostPorts.Any(port =>
            port.PublishedPort != 0
            && other.HostPorts.Any(held => (held.Protocol, held.PublishedPort) == (port.Protocol, port.PublishedPort))
        );
}

[MessagePackObject]
public sealed record ContainerStatus : VersionedRecord
{
    [Key(0)]
    public string ContainerId { get; init; } = "";

    [Key(1)]
    public int Pid { get; init; }

    [Key(2)]
    public int ExitCode { get; init; }

    /// <summary>The targets of its local paths, one in each line. Nodes send it for leaders of 1.4, and no longer in 1.6.</summary>
    [Key(3)]
    public string LocalBinds { get; init; } = "";

    /// <summary>While it runs: the targets of its anonymous volumes, one in each line.</summary>
    [Key(4)]
    public string AnonymousVolumes { get; init; } = "";

    /// <summary>Once it has started: its anonymous volumes, like <see cref="KeptVolumes.Mounts"/>.</summary>
    [Key(5)]
    public string AnonymousMounts { get; init; } = "";

    /// <summary>Once it has started: what is behind its mounts, as a <see cref="StorageList"/>.</summary>
    [Key(6), Shared]
    public string Storage { get; init; } = "";

    /// <summary>Its host name, or empty if that is the beginning of its id.</summary>
    [Key(7)]
    public string Hostname { get; init; } = "";
}
