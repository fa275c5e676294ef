using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;

namespace Swarm.Manager.Orchestration.Rollout;

/// <summary>What an update is waiting for.</summary>
/// <param name="Text">Begins with "waiting".</param>
internal sealed record UpdateWait(UpdateObstacle Reason, string Text)
{
    /// <summary>The update can take its next step, or only waits for its delay or its monitor period.</summary>
    internal static readonly UpdateWait None = new(UpdateObstacle.None, "");

    /// <summary>These waits say nothing about the new revision, so they have no deadline. A copy fails by its own limits.</summary>
    internal static bool IsOpenEnded(UpdateObstacle reason) => reason is UpdateObstacle.VolumeMove or UpdateObstacle.Node;

    internal static UpdateWait Of(ServicePass pass, List<SlotState> slots)
    {
        var with = slots.ToLookup(slot => slot.Progress);
        var (outdated, failed) = (Canary.RoomOf(pass) > 0 ? with[SlotProgress.Outdated] : [], with[SlotProgress.Failed].Count());
        if (outdated.Any() && DependencyGate.Reason(pass.View, pass.Service) is { } dependency)
        {
            return new(UpdateObstacle.Dependency, dependency);
        }

        var underway = with[SlotProgress.Preparing].Concat(with[SlotProgress.Starting]).Select(slot => For(pass, slot));
        if (underway.MinBy(wait => wait.Reason == UpdateObstacle.Start) is { } first)
        {
            return first;
        }

        if (outdated.Any(slot => slot.Condition == SlotCondition.Outdated) || with.Contains(SlotProgress.Monitored))
        {
            return None;
        }

        if (failed > 0 && (pass.Update.IsOnTrial || !UpdateFailure.IsWithinRatio(pass, slots, failed)))
        {
            return new(UpdateObstacle.Retry, $"waiting for new tasks that run: {failed} of {slots.Count} have failed");
        }

        if (pass.Update.IsOnTrial && slots.Exists(slot => EligibleNodes.Exclude(pass, slot.Slot.Key)))
        {
            const string unmet = "scheduling constraints or platforms not satisfied on any available node";
            return new(UpdateObstacle.Placement, $"waiting for a node: no suitable node ({unmet})");
        }

        // An update that has reached no slot at all has not succeeded.
        var open = outdated.Concat(pass.Update.IsOnTrial ? with[SlotProgress.Unavailable] : []);
        return open.Select(slot => For(pass, slot)).FirstOrDefault(None);
    }

    /// <summary>Returns when the update last took a step. Each report on a new task is one, unless it keeps being restarted.</summary>
    internal static DateTimeOffset Since(ServicePass pass, List<SlotState> slots) =>
        slots
            .Where(slot => slot.Progress != SlotProgress.Failed)
            .SelectMany(slot => slot.Slot.Live)
            .Where(task => task.Restarts <= 1 && !pass.HasDrifted(task))
            .Select(task => task.Status.State >= TaskState.Assigned ? task.Meta.UpdatedAt : task.Meta.CreatedAt)
            .Append(pass.Service.Update!.ProgressAt)
            .Max();

    private static UpdateWait For(ServicePass pass, SlotState slot)
    {
        var (holder, task) = (slot.Slot.Holder!, slot.Slot.Successor ?? slot.Slot.Holder!);
        if (slot.Condition == SlotCondition.Held && MoveGate.Holds(pass, holder) is { } move)
        {
            return new(move.Reason, move.Text);
        }

        // The return of a node helps only if it may run the new revision, or has the data.
        if (
            slot.Progress == SlotProgress.Unavailable
            && pass.View.Nodes.Find(holder.NodeId) is { } home
            && (!NodeHealth.TakesTasks(home) || NodeHealth.IsSick(home))
            && (EligibleNodes.Of(pass.Service.Spec.Task)(home) || pass.Volumes.Of(holder).Count > 0)
        )
        {
            var trouble = NodeHealth.IsSick(home) ? "whose disk has failed" : "which is down or paused";
            return new(UpdateObstacle.Node, $"waiting for node {pass.Volumes.NameOfNode(home.Id)}, {trouble}");
        }

        var (node, error) = (pass.Volumes.NameOfNode(task.NodeId), task.Status.Error);
        return task.Status switch
        {
            { Obstacle: TaskObstacle.NoNode } => new(UpdateObstacle.Placement, $"waiting for a node: {error}"),
            { Obstacle: TaskObstacle.Dependency } => new(UpdateObstacle.Dependency, error),
            { Obstacle: TaskObstacle.VolumeMove } => new(UpdateObstacle.VolumeMove, error),
            { Obstacle: TaskObstacle.FailedMove } => new(UpdateObstacle.FailedMove, $"waiting, because {error}"),
            { Obstacle: TaskObstacle.Allocation or TaskObstacle.VolumeData or TaskObstacle.VolumeSearch } => Other(error),
            { Obstacle: TaskObstacle.FirstStart } => Start($"task {task.Id} on node {node} to become healthy: {error}"),
            { State: TaskState.Preparing } => Start($"node {node} to prepare task {task.Id}: {task.Status.Message}"),
            { State: TaskState.Starting } => Start($"task {task.Id} on node {node} to become healthy"),
            { State: TaskState.Running } when slot.Progress == SlotProgress.Preparing && pass.Serves(task) => Start(
                $"task {task.Id} to prove itself"
            ),
            { State: TaskState.Ready } when slot.Progress == SlotProgress.Preparing => Start("the other replicas to run"),
            { State: TaskState.Ready } when !pass.AreOthersStopped(slot.Slot, task) => Start($"the predecessor of task {task.Id} to stop"),
            _ => Start($"task {task.Id} to start"),
        };

        // This chooses only the wording.
        static UpdateWait Other(string text) =>
            new(UpdateObstacle.Other, text.StartsWith("waiting", StringComparison.Ordinal) ? text : $"waiting for a node: {text}");

        static UpdateWait Start(string what) => new(UpdateObstacle.Start, $"waiting for {what}");
    }
}
