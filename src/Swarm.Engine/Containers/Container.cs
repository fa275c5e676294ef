using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;
using Swarm.Engine.Shim;

namespace Swarm.Engine.Containers;

/// <summary>
/// A container of this node. <see cref="Record"/>, <see cref="State"/> and <see cref="Network"/> are immutable and
/// replaced as a whole, only from within the mailbox. Any thread may read them.
/// </summary>
public sealed class Container
{
    private volatile ContainerRecord _record;
    private volatile ContainerState _state;
    private volatile NetworkSandbox? _network;
    private volatile HealthState? _health;
    private volatile Freeze? _freeze;
    private volatile bool _isBeingRestarted;
    private volatile TaskCompletionSource<ContainerState> _nextExit = NewExit();
    private volatile TaskCompletionSource _nextStart = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal Container(ContainerRecord record, ContainerState state) =>
        (_record, _state, _health, Mailbox) = (record, state, state.Health, new Mailbox(record.Id));

    public string Id => _record.Id;

    public ContainerRecord Record
    {
        get => _record;
        internal set => _record = value;
    }

    public ContainerState State
    {
        get => _state;
        internal set => _state = value;
    }

    /// <summary>The container's network while it runs; `null` if it is stopped or shares the host's.</summary>
    public NetworkSandbox? Network
    {
        get => _network;
        internal set => _network = value;
    }

    /// <summary>`null` if the container has no health check.</summary>
    public HealthState? Health
    {
        get => _health;
        internal set => _health = value;
    }

    /// <summary>Whether its next run is probed early and often until it is healthy. A restarted daemon does not know that.</summary>
    public bool ProbesEarly { get; set; }

    /// <summary>Completes when the container is found unhealthy in this run. It is renewed when the container is first healthy.</summary>
    public Task BecameUnhealthy => UnhealthySource.Task;

    internal TaskCompletionSource UnhealthySource { get; set; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the container is found healthy for the first time in this run.</summary>
    public Task BecameHealthy => HealthySource.Task;

    internal TaskCompletionSource HealthySource { get; set; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Cancels the health checks of the current run.</summary>
    internal CancellationTokenSource? HealthChecks { get; set; }

    /// <summary>Completes when the log driver has received the output of all runs so far.</summary>
    internal Task Forwarded { get; set; } = Task.CompletedTask;

    /// <summary>Cancels the forwarding of the log.</summary>
    internal CancellationTokenSource? Forwarding { get; set; }

    /// <summary>Completes when the current run ends, or the next one if the container is stopped.</summary>
    public Task<ContainerState> NextExit => _nextExit.Task;

    /// <summary>Completes at the next start of the container.</summary>
    internal Task NextStart => _nextStart.Task;

    /// <summary>Completes with the last state when the container is removed.</summary>
    public Task<ContainerState> Removed => RemovedSource.Task;

    internal TaskCompletionSource<ContainerState> RemovedSource { get; } = NewExit();

    internal Mailbox Mailbox { get; }

    /// <summary>Whether the disk refused the latest state. Accessed only from within the mailbox.</summary>
    internal bool IsUnsaved { get; set; }

    /// <summary>Clients that attached before the start.</summary>
    internal PendingAttachments Pending { get; } = new();

    /// <summary>The current run, or the last one, whose shim may still be cleaning up.</summary>
    internal ContainerRun? Run { get; set; }

    /// <summary>
    /// Delay before the last restart; zero if the container was not restarted since the user or the daemon started it.
    /// </summary>
    internal TimeSpan LastRestartDelay { get; set; }

    /// <summary>Cancels the delay before a restart.</summary>
    internal CancellationTokenSource? RestartDelay { get; set; }

    /// <summary>The current or last freeze by a commit or an export. Users do not see it as a pause.</summary>
    internal Freeze? Freeze
    {
        get => _freeze;
        set => _freeze = value;
    }

    internal bool IsFrozen => Freeze is { IsActive: true };

    /// <summary>Completes when the container is not frozen. Each freeze has its own task, so a comparison reveals a new one.</summary>
    internal Task Thawed => Freeze?.Ended ?? Task.CompletedTask;

    /// <summary>The sum of all freezes so far. Timers subtract it, because a standby freezes a container again and again.</summary>
    internal TimeSpan FrozenTime => Freeze?.Total ?? TimeSpan.Zero;

    public bool Removing { get; set; }

    /// <summary>
    /// Whether a user is restarting the container. The end of this run then does not remove a container with `--rm`.
    /// </summary>
    internal bool IsBeingRestarted
    {
        get => _isBeingRestarted;
        set => _isBeingRestarted = value;
    }

    /// <summary>Number of clients that are reading the container's files. The root stays mounted for them.</summary>
    internal int RootLeases { get; set; }

    internal void CompleteStart()
    {
        var started = _nextStart;
        _nextStart = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        started.SetResult();
    }

    internal void CompleteExit()
    {
        var ended = _nextExit;
        _nextExit = NewExit();
        ended.SetResult(_state);
    }

    private static TaskCompletionSource<ContainerState> NewExit() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <summary>A run of a container.</summary>
/// <param name="Control">Connection on which the shim reports the end of the run.</param>
/// <param name="ShimPid">0 if an earlier daemon started the shim, which then is not a child of this one.</param>
internal sealed record ContainerRun(ShimConnection Control, int ShimPid)
{
    private readonly TaskCompletionSource _gone = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Completes when the shim has deleted the runtime's state and ended. The container can then be started again.
    /// </summary>
    public Task Gone => _gone.Task;

    /// <inheritdoc cref="ContainerState.AppArmorProfile"/>
    public string? AppArmorProfile { get; init; }

    /// <summary>The last request to the shim to enforce a lease, which says whether it does.</summary>
    public Task<bool>? LeaseWatch { get; set; }

    public void CompleteGone() => _gone.TrySetResult();
}
