namespace Swarm.Api.Wire;

public sealed record TaskInspect
{
    public string ID { get; init; } = "";
    public Version? Version { get; init; }
    public DateTime CreatedAt { get; init; }
    public DateTime UpdatedAt { get; init; }
    public string? Name { get; init; }
    public IReadOnlyDictionary<string, string>? Labels { get; init; }
    public TaskSpec? Spec { get; init; }
    public string? ServiceID { get; init; }
    public ulong? Slot { get; init; }
    public string? NodeID { get; init; }
    public TaskStatus? Status { get; init; }
    public string? DesiredState { get; init; }

    /// <summary>An extension of Docker's API: the task shows "shutdown" only while its node is down, and has no replacement.</summary>
    public bool? IsAwaited { get; init; }
    public IReadOnlyList<NetworkAttachment>? NetworksAttachments { get; init; }
    public IReadOnlyList<GenericResource>? AssignedGenericResources { get; init; }
    public Version? JobIteration { get; init; }

    /// <summary>An extension: the number of the service's revision that the task runs.</summary>
    public int? Revision { get; init; }

    /// <summary>An extension: how many tasks of its slot have ended by themselves in a row before it. It is missing if none has.</summary>
    public long? Restarts { get; init; }

    /// <summary>An extension: a task that was created later has a higher number, even if a clock was set back.</summary>
    public long? Sequence { get; init; }
}

public sealed record TaskStatus
{
    public DateTime Timestamp { get; init; }
    public string? State { get; init; }
    public string? Message { get; init; }
    public string? Err { get; init; }

    /// <summary>An extension: the last lines of a task that has failed, or of its health check.</summary>
    public string? Output { get; init; }

    /// <summary>An extension: what keeps the task from serving, such as "NoNode" or "Unhealthy". Later versions may add values.</summary>
    public string? Obstacle { get; init; }
    public ContainerStatus? ContainerStatus { get; init; }
    public PortStatus? PortStatus { get; init; }
}

public sealed record ContainerStatus
{
    public string ContainerID { get; init; } = "";
    public int PID { get; init; }
    public int ExitCode { get; init; }
}

public sealed record PortStatus
{
    public IReadOnlyList<PortConfig>? Ports { get; init; }
}
