using Swarm.Manager.Dependencies;
using Swarm.Manager.Loops;
using Swarm.Manager.Slots;
using Swarm.Manager.Volumes.Moves;
using Swarm.Model;

namespace Swarm.Manager.Rollout;

/// <summary>What an update is waiting for.</summary>
/// <param name="Text">Begins with "waiting".</param>
/// <param name="IsOrdinary">Whether every update waits for this, so that it is worth a message only if it lasts.</param>
internal sealed record UpdateWait(string Text, bool IsOrdinary = false)
{
    /// <summary>The copy of a large volume takes as long as it needs, and fails by its own limits.</summary>
    internal bool HasDeadline => !MoveGate.IsCopying(Text);

    /// <summary>Returns <c>null</c> if the update can take its next step, or only waits for its delay or its monitor period.</summary>
    internal static UpdateWait? Of(ServicePass pass, List<SlotState> slots)
    {
        var outdated = slots.FindAll(slot => slot.Progress == SlotProgress.Outdated);
        if (outdated.Count > 0 && DependencyGate.Reason(pass.View, pass.Service) is { } dependency)
        {
            return new(dependency);
        }

        var underway = slots.Where(slot => slot.Progress is SlotProgress.Preparing or SlotProgress.Starting);
        if (underway.Select(slot => For(pass, slot)).MinBy(wait => wait.IsOrdinary) is { } first)
        {
            return first;
        }

        if (
            outdated.Exists(slot => slot.Condition == SlotCondition.Outdated)
            || slots.Exists(slot => slot.Progress == SlotProgress.Monitored)
        )
        {
            return null;
        }

        if (outdated.Count > 0)
        {
            return For(pass, outdated[0]);
        }

        // An update that has reached no slot at all has not succeeded.
        return slots.Count > 0 && slots.TrueForAll(slot => slot.Progress == SlotProgress.Unavailable) ? For(pass, slots[0]) : null;
    }

    /// <summary>Returns when the update last took a step. A task that keeps being restarted is none.</summary>
    internal static DateTimeOffset Since(ServicePass pass, List<SlotState> slots) =>
        slots
            .Where(slot => slot.Progress != SlotProgress.Failed)
            .SelectMany(slot => slot.Slot.Live)
            .Where(task => task.Restarts <= 1 && !pass.HasDrifted(task))
            .Select(task => task.Status.State == TaskState.Running ? task.Meta.UpdatedAt : task.Meta.CreatedAt)
            .Append(pass.Service.UpdateStatus!.FailedAt ?? pass.Service.UpdateStatus.StartedAt ?? pass.Now)
            .Max();

    private static UpdateWait For(ServicePass pass, SlotState slot)
    {
        var task = slot.Slot.Successor ?? slot.Slot.Holder!;
        var node = pass.Volumes.NameOfNode(task.NodeId);
        return (slot, task.Status) switch
        {
            ({ Condition: SlotCondition.Held }, _) => new(slot.Reason),
            ({ Condition: SlotCondition.Excluded }, _) when pass.Kept.TrueForAll(other => other.Live.All(pass.HasDrifted)) => new(
                "waiting for a node: no suitable node (scheduling constraints or platforms not satisfied on any available node)"
            ),
            ({ Condition: SlotCondition.Excluded }, _) => new("waiting for a new task that keeps running", IsOrdinary: true),
            (_, { State: < TaskState.Ready, Error: var error }) when error.StartsWith("waiting", StringComparison.Ordinal) => new(error),
            (_, { State: < TaskState.Assigned, Error: { Length: > 0 } error }) => new($"waiting for a node: {error}"),
            ({ Progress: SlotProgress.Unavailable }, _) when NodeHealth.IsSick(pass.View.Nodes.Find(task.NodeId)) => new(
                $"waiting for node {node}, whose disk has failed"
            ),
            ({ Progress: SlotProgress.Unavailable }, _) => new($"waiting for node {node}, which is down or paused"),
            (_, { State: TaskState.Preparing }) => new(
                $"waiting for node {node} to prepare task {task.Id}: {task.Status.Message}",
                IsOrdinary: true
            ),
            (_, { State: TaskState.Starting }) => new($"waiting for task {task.Id} on node {node} to become healthy", IsOrdinary: true),
            ({ Progress: SlotProgress.Preparing }, { State: TaskState.Ready }) => new(
                "waiting for the other replicas to run",
                IsOrdinary: true
            ),
            (_, { State: TaskState.Ready }) when !pass.AreOthersStopped(slot.Slot, task) => new(
                $"waiting for the predecessor of task {task.Id} to stop",
                IsOrdinary: true
            ),
            _ => new($"waiting for task {task.Id} to start", IsOrdinary: true),
        };
    }
}
