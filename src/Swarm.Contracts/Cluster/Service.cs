namespace Swarm.Api.Wire;

public sealed record Service
{
    public string ID { get; init; } = "";
    public Version? Version { get; init; }
    public DateTime CreatedAt { get; init; }
    public DateTime UpdatedAt { get; init; }
    public ServiceSpec? Spec { get; init; }
    public ServiceSpec? PreviousSpec { get; init; }
    public Endpoint? Endpoint { get; init; }
    public UpdateStatus? UpdateStatus { get; init; }
    public ServiceStatus? ServiceStatus { get; init; }
    public JobStatus? JobStatus { get; init; }

    /// <summary>An extension: the number of the revision that <see cref="Spec"/> belongs to.</summary>
    public int? Revision { get; init; }

    /// <summary>An extension: whether that revision has proved itself. It is missing if not.</summary>
    public bool? IsStable { get; init; }

    /// <summary>An extension: the spec before the last change, if <see cref="PreviousSpec"/> only repeats <see cref="Spec"/>.</summary>
    public ServiceSpec? RollbackSpec { get; init; }

    /// <summary>An extension: the ids of the nodes on which a global service or job should have a task. Lists leave it out.</summary>
    public IReadOnlyList<string>? EligibleNodes { get; init; }
}

public sealed record Endpoint
{
    public EndpointSpec? Spec { get; init; }
    public IReadOnlyList<PortConfig>? Ports { get; init; }
    public IReadOnlyList<EndpointVirtualIP>? VirtualIPs { get; init; }
}

public sealed record EndpointVirtualIP
{
    public string? NetworkID { get; init; }
    public string? Addr { get; init; }
}

public sealed record UpdateStatus
{
    public string? State { get; init; }
    public DateTime? StartedAt { get; init; }
    public DateTime? CompletedAt { get; init; }
    public string? Message { get; init; }

    /// <summary>An extension, like all that follow: the revision that the update leaves.</summary>
    public int? FromRevision { get; init; }
    public int? ToRevision { get; init; }

    /// <summary>What it waits for, such as "Placement" or "Promotion". Later versions may add values.</summary>
    public string? Wait { get; init; }

    /// <summary>Why it is paused or rolled back: "TaskFailure", "Deadline" or "Schedule".</summary>
    public string? Cause { get; init; }

    /// <summary>The number of slots in which a new task has failed.</summary>
    public int? FailedSlots { get; init; }
}

public sealed record JobStatus
{
    public Version? JobIteration { get; init; }
    public DateTime? LastExecution { get; init; }

    /// <summary>An extension of Docker's API: true while the job waits for its schedule or a forced update.</summary>
    public bool? Held { get; init; }
}

public sealed record ServiceStatus
{
    public ulong RunningTasks { get; init; }
    public ulong DesiredTasks { get; init; }
    public ulong CompletedTasks { get; init; }

    /// <summary>An extension: why the service lacks tasks, if that is known.</summary>
    public string? Problem { get; init; }
}
