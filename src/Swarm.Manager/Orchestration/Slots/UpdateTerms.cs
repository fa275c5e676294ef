using Swarm.Model;

namespace Swarm.Manager.Slots;

/// <summary>The state and the settings of a service's latest update or rollback.</summary>
internal sealed class UpdateTerms(Service service)
{
    /// <summary>A task that has run this long shows that its spec can run. It is also SwarmKit's default monitor period.</summary>
    internal static readonly TimeSpan TrialTime = TimeSpan.FromSeconds(5);

    private static readonly UpdateConfig Default = new() { Parallelism = 1 };

    private readonly HashSet<string> _failed = [.. service.UpdateStatus?.FailedSlots ?? []];

    internal UpdateState State { get; } = service.UpdateStatus?.State ?? UpdateState.Unknown;

    internal bool IsActive => State is UpdateState.Updating or UpdateState.RollbackStarted;

    internal bool IsPaused => State is UpdateState.Paused or UpdateState.RollbackPaused;

    internal bool IsRollingBack => State == UpdateState.RollbackStarted;

    internal bool TriesNewSpec => service.UpdateStatus is { State: UpdateState.Updating, IsRebalance: false };

    internal UpdateConfig Config => (IsRollingBack ? service.Spec.Rollback : service.Spec.Update) ?? Default;

    internal TimeSpan Trial => Config.Monitor < TrialTime ? Config.Monitor : TrialTime;

    internal bool HasFailedIn(SlotKey slot) => _failed.Count > 0 && _failed.Contains(slot.ToString());

    /// <summary>Returns whether the task was created since the update began.</summary>
    internal bool Includes(SwarmTask task) => task.Meta.CreatedAt >= service.UpdateStatus?.StartedAt;
}
