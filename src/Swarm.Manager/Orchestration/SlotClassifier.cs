using Swarm.Manager.Loops;
using Swarm.Manager.Slots;
using Swarm.Manager.Volumes.Moves;
using Swarm.Model;

namespace Swarm.Manager.Orchestration;

/// <summary>Decides which situation a slot is in. It changes nothing.</summary>
internal static class SlotClassifier
{
    /// <summary>Time for which a drain looks for a node, if the service can do without the task.</summary>
    private static readonly TimeSpan SearchTime = TimeSpan.FromSeconds(30);

    internal static SlotState Classify(ServicePass pass, Slot slot)
    {
        if (slot.Holder is not { } holder)
        {
            return new(slot, SlotCondition.Exhausted, "", pass.Update.HasFailedIn(slot.Key) ? SlotProgress.Failed : SlotProgress.Updated);
        }

        var (condition, reason) = holder.Status.State.IsTerminal()
            ? (SlotCondition.Ended, "")
            : ByNode(pass, slot, holder) ?? BySpec(pass, slot, holder);
        return new(slot, condition, reason, ProgressOf(pass, slot, holder, condition));
    }

    /// <summary>Returns <c>null</c> if the holder's node gives no reason to act.</summary>
    private static (SlotCondition, string)? ByNode(ServicePass pass, Slot slot, SwarmTask holder)
    {
        if (holder.Status.State < TaskState.Assigned)
        {
            return null;
        }

        if (MoveGate.Stops(pass, holder))
        {
            return (SlotCondition.Evicted, StopReasons.VolumeMove);
        }

        var node = pass.View.Nodes.Find(holder.NodeId);
        var eviction = StopReasons.Of(node) ?? pass.MisplacementOf(holder);
        if (node is null || node.Status.State == NodeState.Disconnected || pass.Service.Spec.Mode.IsPerNode())
        {
            return eviction is null ? null : (SlotCondition.Evicted, eviction);
        }

        if (MoveGate.HasFailedOver(holder, slot.Successor))
        {
            return (SlotCondition.Evicted, StopReasons.Silent(node));
        }

        if (node.Status.State == NodeState.Down)
        {
            return (OnSilentNode(pass, holder, node), eviction ?? StopReasons.Silent(node));
        }

        if (NodeHealth.HasLost(node, holder))
        {
            return (SlotCondition.Awaited, StopReasons.Silent(node));
        }

        if (
            node.Status.IsFlapping
            && slot.Successor is { Status.State: >= TaskState.Assigned and <= TaskState.Running } next
            && next.DesiredState == TaskState.Running
            && next.Meta.CreatedAt <= node.Status.Since
        )
        {
            return (SlotCondition.Silent, StopReasons.Silent(node));
        }

        return eviction is null ? null : OnUnsuitableNode(pass, slot, holder, node, eviction);
    }

    private static SlotCondition OnSilentNode(ServicePass pass, SwarmTask holder, Node node)
    {
        if (holder.DesiredState == TaskState.Ready)
        {
            return SlotCondition.Evicted;
        }

        // Draining the node is how an operator ends the wait for it.
        if (node.Spec.Availability == NodeAvailability.Drain)
        {
            return IsOverdue(pass, node) ? SlotCondition.Evicted : SlotCondition.Silent;
        }

        var isWorthWaiting = node.Status.IsAwaited || holder.Spec.Restart.Condition == RestartCondition.None;
        return isWorthWaiting && node.Status.Since is { } since && !pass.HasPassed(since, NodeHealth.Patience)
            ? SlotCondition.Awaited
            : SlotCondition.Silent;
    }

    private static (SlotCondition, string) OnUnsuitableNode(ServicePass pass, Slot slot, SwarmTask holder, Node node, string reason)
    {
        if (MoveGate.Holds(pass, holder) is { } move)
        {
            return (SlotCondition.Held, move.Text);
        }

        var isJob = pass.Service.Spec.Mode.IsJob();
        if (holder.Status.State < (isJob ? TaskState.Starting : TaskState.Running))
        {
            return (SlotCondition.Evicted, reason);
        }

        if (IsOverdue(pass, node))
        {
            return (SlotCondition.Evicted, $"{reason}, and its deadline has passed");
        }

        if (slot.Successor is { } next && pass.IsUnplaceable(next) && pass.HasTaskThatStays && HasSearched(pass, node, next))
        {
            return (SlotCondition.Evicted, $"{reason}, and no other node can take the task");
        }

        return (isJob ? SlotCondition.Held : SlotCondition.Leaving, reason);
    }

    private static bool IsOverdue(ServicePass pass, Node node) =>
        pass.HasPassed(NodeHealth.UnsuitableSince(node), Deadlines.OfDrain(pass.Service.Spec));

    private static bool HasSearched(ServicePass pass, Node node, SwarmTask successor) =>
        pass.HasPassed(NodeHealth.UnsuitableSince(node), SearchTime) && pass.HasPassed(successor.Meta.CreatedAt, SearchTime);

    private static (SlotCondition, string) BySpec(ServicePass pass, Slot slot, SwarmTask holder)
    {
        // A slot in which a new task has failed is tried again only until the update completes, and never for a rebalance.
        if (!pass.IsStale(holder) || pass.Update.IsHalted || (pass.Update.HasFailedIn(slot.Key) && !pass.Update.IsUnfinished))
        {
            return (SlotCondition.Steady, StopReasons.Superseded);
        }

        if (EligibleNodes.Exclude(pass, slot.Key))
        {
            return (SlotCondition.Excluded, StopReasons.Excluded);
        }

        if (HasUnusableNode(pass, slot.Key))
        {
            return (SlotCondition.Steady, StopReasons.Superseded);
        }

        if (MoveGate.Holds(pass, holder) is { } move)
        {
            return (SlotCondition.Held, move.Text);
        }

        var update = pass.Update.IsRollingBack ? StopReasons.Rollback : StopReasons.Update;
        return (SlotCondition.Outdated, pass.HasDrifted(holder) ? update : StopReasons.Rebalance);
    }

    private static SlotProgress ProgressOf(ServicePass pass, Slot slot, SwarmTask holder, SlotCondition condition)
    {
        if (HasFailed(pass, slot, holder))
        {
            return SlotProgress.Failed;
        }

        var isStuck = slot.Successor is { } next && pass.IsUnplaceable(next);
        return condition switch
        {
            _ when IsTrialUnseen(pass, holder) => SlotProgress.Starting,
            SlotCondition.Awaited => pass.IsStopped(holder) ? SlotProgress.Unavailable : SlotProgress.Starting,
            SlotCondition.Silent when isStuck || slot.Successor?.Status.State.IsTerminal() == true => SlotProgress.Unavailable,
            SlotCondition.Silent => SlotProgress.Starting,
            SlotCondition.Excluded => SlotProgress.Outdated,
            SlotCondition.Outdated when isStuck && (IsOutOfReach(pass, holder.NodeId) || pass.IsUnplaceable(holder)) =>
                SlotProgress.Unavailable,
            SlotCondition.Outdated when slot.Successor is not null => SlotProgress.Preparing,
            _ when HasUnusableNode(pass, slot.Key) && (pass.IsStale(holder) || !pass.Serves(holder)) => SlotProgress.Unavailable,
            _ when pass.IsStale(holder) => SlotProgress.Outdated,
            _ when pass.IsUnplaceable(holder) => SlotProgress.Unavailable,
            _ when !holder.Status.IsUp && !pass.IsSteady(slot, TimeSpan.Zero) => SlotProgress.Starting,
            _ => IsMonitored(pass, holder) ? SlotProgress.Monitored : SlotProgress.Updated,
        };
    }

    /// <summary>Passing over a new task whose node has just gone down would risk another slot for a spec that may not run.</summary>
    private static bool IsTrialUnseen(ServicePass pass, SwarmTask holder) =>
        pass.Update.IsOnTrial
        && !pass.IsStale(holder)
        && pass.View.Nodes.Find(holder.NodeId)?.Status is { State: NodeState.Down, Since: { } since }
        && !pass.HasPassed(since, NodeHealth.Patience);

    /// <summary>A further attempt that has taken the slot counts like the first, so that not all stop their tasks at once.</summary>
    private static bool HasFailed(ServicePass pass, Slot slot, SwarmTask holder) =>
        pass.Update.HasFailedIn(slot.Key)
        && (pass.HasDrifted(holder) || holder.Restarts > 0 || holder.Status.State.IsTerminal())
        && !pass.IsSteady(slot, pass.Update.FailureTime);

    /// <summary>Returns whether the slot belongs to one node, which cannot start a task now.</summary>
    private static bool HasUnusableNode(ServicePass pass, SlotKey slot) =>
        IsOutOfReach(pass, slot.NodeId) || NodeHealth.IsSick(pass.View.Nodes.Find(slot.NodeId));

    /// <summary>A suspect node does not count, because all nodes are suspect for a moment after an election.</summary>
    private static bool IsOutOfReach(ServicePass pass, string nodeId) =>
        pass.View.Nodes.Find(nodeId) is { Status.State: NodeState.Down } or { Spec.Availability: NodeAvailability.Pause };

    /// <summary>Without the wait for a proof, a version that crashes after a second could replace all tasks before it does.</summary>
    private static bool IsMonitored(ServicePass pass, SwarmTask running) =>
        pass.Update.IsOnTrial
        || (
            pass.Update.IsActive
            && pass.Update.Includes(running)
            && running.Restarts <= 1
            && !pass.HasPassed(running.Meta.UpdatedAt, pass.Update.Config.Delay)
        );
}
