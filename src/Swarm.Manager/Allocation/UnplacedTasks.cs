using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Allocation;

/// <summary>
/// A task that no node can take waits without addresses, unless its slot has a <see cref="AddressClaims">claim</see>. It is stored as
/// New with the scheduler's obstacle, because a leader of 1.4 would assign a Pending task, but gives a New one its addresses first.
/// </summary>
internal static class UnplacedTasks
{
    private static readonly TableIndex<SwarmTask> BySpec = new(task =>
        task is { DesiredState: <= TaskState.Running, Status: { State: TaskState.New, Obstacle: TaskObstacle.NoNode } }
            ? [SpecOf(task)]
            : []
    );

    /// <summary>Returns whether a pending task has addresses that it may not keep while it waits for this reason.</summary>
    internal static bool MustGiveBack(SwarmTask task, TaskObstacle obstacle) =>
        obstacle == TaskObstacle.NoNode && !task.SlotHadNode && task.Networks.Any(attachment => !attachment.Addresses.IsEmpty);

    internal static SwarmTask WithoutAddresses(SwarmTask pending) =>
        pending with
        {
            Networks = [],
            Status = pending.Status with { State = TaskState.New },
        };

    /// <summary>Room that was found for the task itself goes to others if it gets no address. A slot's place stays.</summary>
    internal static SwarmTask WithoutRoom(SwarmTask task) =>
        task.KeptPlace?.TaskId == task.Id ? task with { KeptPlace = null, PlacementReason = null } : task;

    /// <summary>
    /// Returns a task like this one that waits for a node. On a full network, this one then waits with it. Thousands would otherwise pass
    /// the last free address on, one commit at a time.
    /// </summary>
    internal static SwarmTask? AheadOf(StoreView view, SwarmTask task)
    {
        if (task is not { SlotHadNode: false, KeptPlace: null } || view.Tasks.In(BySpec)[SpecOf(task)].FirstOrDefault() is not { } other)
        {
            return null;
        }

        // This one may have had room since the other was last tried, and would get it again and again.
        var isOutdated = task.Status.Obstacle == TaskObstacle.Allocation && other.Meta.Version <= task.Meta.Version;
        return isOutdated ? null : other;
    }

    private static string SpecOf(SwarmTask task) => $"{task.ServiceId} {task.SpecVersion} {task.NodeId}";
}
