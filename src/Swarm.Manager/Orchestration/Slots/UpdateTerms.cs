using Swarm.Model;
using Swarm.Model.Convergence;

namespace Swarm.Manager.Orchestration.Slots;

/// <summary>The state and the settings of a service's latest update or rollback.</summary>
public sealed class UpdateTerms(Service service)
{
    /// <summary>SwarmKit's default monitor period.</summary>
    private static readonly TimeSpan DefaultMonitor = TimeSpan.FromSeconds(5);

    public static readonly UpdateConfig Default = new() { Parallelism = 1 };

    private readonly HashSet<string> _failed = [.. service.Update?.FailedSlots ?? []];
    private readonly bool _isStable = service.History.IsStable;

    internal bool IsActive => service.Update?.Phase is UpdatePhase.Running or UpdatePhase.Holding;

    /// <summary>Whether the update takes no further slot until a user acts.</summary>
    internal bool IsHalted => service.Update?.Phase is UpdatePhase.Paused or UpdatePhase.Holding;

    /// <summary>Whether the service is between two revisions.</summary>
    internal bool IsUnfinished => service.Update is { Kind: not UpdateKind.Rebalance, Phase: not UpdatePhase.Completed };

    internal bool IsOnTrial => IsUnfinished && !service.Update!.HasPassedTrial;

    internal bool IsRollingBack => IsActive && service.Update!.Kind == UpdateKind.Rollback;

    internal UpdateConfig Config => IsRollingBack ? RollbackOf(service.Spec) : service.Spec.Update ?? Default;

    /// <summary>A user who wants updates to start first has not asked for a rollback that stops first.</summary>
    public static UpdateConfig RollbackOf(ServiceSpec spec) => spec.Rollback ?? Default with { Order = (spec.Update ?? Default).Order };

    /// <summary>Whether all tasks are replaced together, which is how users keep two versions from meeting.</summary>
    internal bool IsAllAtOnce => IsActive && IsUnfinished && Config is { Parallelism: 0, Order: UpdateOrder.StopFirst };

    /// <summary>How long a new task is watched. As in SwarmKit, that covers the delay.</summary>
    internal TimeSpan Watch => Config.Monitor > Config.Delay ? Config.Monitor : Config.Delay;

    /// <summary>How long a task is watched whose revision is known, after a crash or a change of the leader.</summary>
    internal TimeSpan ShortWatch => Config.Monitor < DefaultMonitor ? Config.Monitor : DefaultMonitor;

    /// <summary>Whether the revision needs no further watch.</summary>
    private bool IsProven => _isStable && !(IsRollingBack && (HasRollbackTerms || UndoesRestart));

    /// <summary>They have a monitor period, which would mean nothing if no rollback were watched.</summary>
    private bool HasRollbackTerms => service.Spec.Rollback is not null;

    /// <summary>The restart has just shown that the same release may not start any more, as with a renewed certificate.</summary>
    private bool UndoesRestart => service.History.Find(service.Update!.From)?.Restarted?.Revision == service.History.Current;

    /// <summary>How long a task of the first group must run before the others follow.</summary>
    internal TimeSpan Trial => IsProven ? TimeSpan.Zero : Watch;

    /// <summary>How long a new task must have run on each of the service's nodes before the update completes.</summary>
    internal TimeSpan NodeWatch => Watch < TimeLimits.Start ? Watch : TimeLimits.Start;

    /// <summary>Returns how long a task must serve to count as proven. A rollback is urgent, so it waits less for that.</summary>
    internal TimeSpan ProofTimeOf(SwarmTask task)
    {
        if (IsProven)
        {
            return IsRollingBack ? TimeLimits.Start : ShortWatch;
        }

        var isTried = IsActive && IsOnTrial && task.Revision == service.Update!.To;
        return isTried ? Config.Monitor : ShortWatch;
    }

    /// <summary>A new task that ends within this time has failed. As in SwarmKit, zero means the default.</summary>
    internal TimeSpan FailureTime => Watch > TimeSpan.Zero ? Watch : DefaultMonitor;

    /// <summary>Whether an exit status of 0 is a success. For a server, it is a failure.</summary>
    internal bool ExpectsExit =>
        service.Update is not { } update
        || service.History.Revisions.Any(one => one.Exits && (one.Number == update.From || one.Number == update.To));

    internal bool HasFailedIn(SlotKey slot) => _failed.Count > 0 && _failed.Contains(slot.ToString());

    /// <summary>Whether the current revision may spread only to the slots that the update chooses, even if others do not run.</summary>
    internal bool IsConfined => (IsUnfinished && IsHalted) || CanaryLabel.Limits(service);

    /// <summary>Returns whether the task was created or has changed its state since the update began.</summary>
    internal bool Includes(SwarmTask task) => task.Meta.UpdatedAt >= service.Update?.StartedAt;
}
