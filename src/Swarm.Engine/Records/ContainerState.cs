using Swarm.Engine.Containers.Wire;

namespace Swarm.Engine.Records;

public enum ContainerStatus
{
    Created,
    Running,
    Paused,
    Restarting,
    Exited,
    Dead,
}

/// <summary>
/// The state of a container. It is replaced as a whole, and saved at every change of <see cref="Status"/>.
/// </summary>
public sealed record ContainerState
{
    public ContainerStatus Status { get; init; }
    public int Pid { get; init; }
    public int ExitCode { get; init; }
    public string Error { get; init; } = "";
    public bool OomKilled { get; init; }

    /// <summary>The out-of-memory kills of this run that have been reported. The shim repeats the number to each new daemon.</summary>
    public int OomKills { get; init; }

    /// <summary>The AppArmor profile that the run was started with; `null` where AppArmor is not used.</summary>
    public string? AppArmorProfile { get; init; }

    /// <summary>
    /// Whether the end was not observed, because the host went down or the shim was killed. The exit code is then 255.
    /// </summary>
    public bool EndUnseen { get; init; }
    public LeaseState LeaseAtEnd { get; init; }
    public DateTimeOffset? StartedAt { get; init; }
    public DateTimeOffset? FinishedAt { get; init; }

    /// <summary>The machine's monotonic clock at the start. Each daemon reads the same one, and no run survives a reboot.</summary>
    public long? StartTimestamp { get; init; }

    /// <summary>How long the run has lasted; `null` if no daemon has measured it.</summary>
    public TimeSpan? RunTime { get; init; }

    /// <summary>Number of restarts by the restart policy since the user last started the container.</summary>
    public int RestartCount { get; init; }

    /// <summary>
    /// Whether a user stopped the container. The restart policies "always" and "unless-stopped" then do not restart it.
    /// </summary>
    public bool StoppedByUser { get; init; }

    /// <summary>Health at the last change of <see cref="Status"/>. Later changes are kept in memory only.</summary>
    public HealthState? Health { get; init; }

    public bool IsRunning => Status is ContainerStatus.Running or ContainerStatus.Paused;
}
