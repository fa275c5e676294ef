namespace Swarm.Model.Convergence;

/// <summary>What <see cref="ConvergenceJudge"/> knows of a service. The leader reads it from the store, a client from the API.</summary>
/// <param name="Time">When the facts were true, on the clock that has made their other times.</param>
/// <param name="Wanted">The replicas, the completions of a job, or the nodes on which a global service may run.</param>
/// <param name="Slots">The tasks of the current spec, and of a job's current run, newest first in each slot.</param>
public sealed record ConvergenceFacts(DateTimeOffset Time, ServiceMode Mode, int Wanted, IReadOnlyList<IReadOnlyList<TaskFacts>> Slots)
{
    public required TimeLimits Limits { get; init; }

    /// <summary>The latest update or rollback, or <c>null</c>.</summary>
    public UpdateFacts? Update { get; init; }

    /// <summary>Whether the current revision has proved itself.</summary>
    public bool IsStable { get; init; }

    /// <summary>Whether a task that exits with status 0 is not restarted. Compose files have services that are meant to end.</summary>
    public bool MayEnd { get; init; }

    /// <summary>Whether it is a job that nobody waits for, because only its schedule runs it.</summary>
    public bool RunsBySchedule { get; init; }

    /// <summary>Whether it is a job that has no running task, and gets no further one.</summary>
    public bool IsRunOver { get; init; }

    /// <summary>Whether the orchestrator has yet to act on the spec, as when tasks of an earlier one run without an update.</summary>
    public bool IsUpdateDue { get; init; }

    /// <summary>Whether a task of any slot, also of one that was scaled away, has a container on a node that is not down.</summary>
    public bool HasContainers { get; init; }

    /// <summary>If it is a job whose task may still be running on a node that is down, this says so, with the remedy.</summary>
    public string? UnknownOutcome { get; init; }
}

public sealed record TaskFacts(string Id, TaskState State, TaskState DesiredState)
{
    public DateTimeOffset CreatedAt { get; init; }

    public DateTimeOffset UpdatedAt { get; init; }

    /// <summary>Whether it runs, is healthy, and has a node that responds.</summary>
    public bool IsUp { get; init; }

    /// <summary>Whether it replaces a task that has ended by itself. That task's record may be gone.</summary>
    public bool IsRestart { get; init; }

    public TaskObstacle Obstacle { get; init; }

    public string Message { get; init; } = "";

    public string Error { get; init; } = "";

    /// <summary>The error with what the task printed last.</summary>
    public string Cause { get; init; } = "";

    /// <summary>The name of its node if that is down, or else <c>null</c>.</summary>
    public string? DownNode { get; init; }

    internal bool IsMeantToRun => DesiredState <= TaskState.Running;

    internal bool HasFailed => State is TaskState.Failed or TaskState.Rejected;
}

/// <param name="Message">Docker's status of the update.</param>
public sealed record UpdateFacts(UpdateKind Kind, UpdatePhase Phase, string Message)
{
    public UpdateObstacle Wait { get; init; }

    public string WaitText { get; init; } = "";

    /// <summary>Whether new tasks have failed in some slots.</summary>
    public bool HasFailures { get; init; }

    public DateTimeOffset? CompletedAt { get; init; }

    /// <summary>Whether the service is between two revisions.</summary>
    public bool IsUnfinished => Kind != UpdateKind.Rebalance && Phase != UpdatePhase.Completed;
}
