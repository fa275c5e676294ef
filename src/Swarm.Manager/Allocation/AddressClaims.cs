using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Allocation;

/// <summary>
/// Reads from the store who holds addresses, and who gets the next free ones. A slot that has had a node has a claim on addresses. The
/// task that it is to run next is its heir.
/// </summary>
internal static class AddressClaims
{
    private static readonly TableIndex<SwarmTask> ClaimsBySlot = new(task => task.SlotHadNode && Waits(task) ? [SlotOf(task)] : []);

    /// <summary>Returns whether the addresses in the task's record are still its own.</summary>
    internal static bool Holds(SwarmTask task) => !task.Status.State.IsTerminal() || AwaitsReplacement(task);

    /// <summary>
    /// A task that has ended keeps its addresses until the orchestrator has decided on its slot. The commit that frees them then also
    /// creates the heir.
    /// </summary>
    internal static bool AwaitsReplacement(SwarmTask task)
    {
        var isUndecided = task.Status.State.IsTerminal() && task.DesiredState <= TaskState.Running;
        var hasSlot = task.Spec.Attached is null;
        var hasCompletedJob = task is { JobIteration: not null, Status.State: TaskState.Complete };
        return isUndecided && hasSlot && !hasCompletedJob;
    }

    /// <summary>Returns whether the task waits for the allocator.</summary>
    internal static bool Waits(SwarmTask task) =>
        task is { Status.State: TaskState.New, DesiredState: <= TaskState.Running, IsPending: false };

    /// <summary>Gives a task the claim of its slot. Each run of a job begins without one.</summary>
    internal static SwarmTask Inherit(SwarmTask next, SwarmTask last)
    {
        var hadNode = last.SlotHadNode || last.Status.State >= TaskState.Assigned;
        return next with { SlotHadNode = hadNode && next.JobIteration == last.JobIteration };
    }

    /// <summary>Returns the tasks that get the addresses which <paramref name="last"/> has just freed.</summary>
    internal static IEnumerable<SwarmTask> HeirsOf(StoreView view, SwarmTask last) =>
        view.Tasks.In(ClaimsBySlot)[SlotOf(last)].Where(task => IsNext(view, task));

    /// <summary>Returns the heirs of all slots that hold no addresses, for a leader that has not seen them being freed.</summary>
    internal static IEnumerable<SwarmTask> Heirs(StoreView view)
    {
        var claims = view.Tasks.In(ClaimsBySlot);
        if (claims.Count == 0)
        {
            return [];
        }

        var holding = view.Tasks.Where(task => !task.Networks.IsEmpty && Holds(task)).Select(SlotOf).ToHashSet();
        return claims.Where(task => !holding.Contains(SlotOf(task)) && IsNext(view, task));
    }

    /// <summary>A holder that restarts beside its successor needs the slot's addresses itself.</summary>
    private static bool IsNext(StoreView view, SwarmTask task) =>
        view.Tasks.Find(task.PredecessorId) is not { DesiredState: <= TaskState.Running };

    private static string SlotOf(SwarmTask task) => task.Slot > 0 ? $"{task.ServiceId} {task.Slot}" : $"{task.ServiceId} on {task.NodeId}";
}
