using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Loops;

/// <summary>
/// Knows which tasks of a job may still be running. Two runs of a migration do more harm than a late one, so no time ends the wait for
/// such a task: only its node's report does, or an operator who gives up that node.
/// </summary>
internal static class JobTasks
{
    internal static bool MayBeRunning(StoreView view, SwarmTask task) =>
        IsUnaccountedFor(view, task) && view.Nodes.Find(task.NodeId) is { } node && !IsGivenUp(node);

    /// <summary>Returns whether a drain has ended the wait for the task. It is then orphaned, so that this outlasts the drain.</summary>
    internal static bool IsGivenUp(StoreView view, SwarmTask task) =>
        view.Nodes.Find(task.NodeId) is { } node && IsGivenUp(node) && IsUnaccountedFor(view, task);

    /// <summary>Returns whether the task may still be running on a node that is down.</summary>
    internal static bool IsAwaited(StoreView view, SwarmTask task) =>
        NodeHealth.IsLost(view.Nodes.Find(task.NodeId)) && MayBeRunning(view, task);

    /// <summary>Returns <c>null</c> unless the service is a job that waits for a node that is down.</summary>
    internal static JobWait? WaitOf(StoreView view, Service service)
    {
        if (service.Job is null || view.TasksOfService(service.Id).FirstOrDefault(task => IsAwaited(view, task)) is not { } awaited)
        {
            return null;
        }

        var node = view.Nodes.Find(awaited.NodeId)!;
        var isDrained = node.Spec.Availability == NodeAvailability.Drain;
        var remedy = isDrained ? "set it to active and drain it again, or remove it," : "drain or remove it";
        return new(
            $"a task may still be running on node {node.Description.Hostname}, which is down",
            $"bring the node back, or {remedy} when you are sure that the task has stopped"
        );
    }

    /// <summary>
    /// The state that was last reported proves nothing, because a node may have started the task since. A job that is removed, or that is
    /// a single command, gets no further task, so nothing waits for its tasks.
    /// </summary>
    private static bool IsUnaccountedFor(StoreView view, SwarmTask task)
    {
        var isOnNode = task.Status.State >= TaskState.Assigned && !task.Status.State.IsTerminal();
        return isOnNode
            && !NeverReleased.Is(task)
            && view.Services.Find(task.ServiceId) is { Job: not null, Run: null, PendingDelete: false };
    }

    /// <summary>Whoever drained a node while it still responded has let its jobs finish, and knew nothing of its silence.</summary>
    private static bool IsGivenUp(Node node) =>
        node is { Status.State: NodeState.Down, Spec.Availability: NodeAvailability.Drain }
        && NodeHealth.UnsuitableSince(node) >= NodeHealth.DownSince(node);
}

/// <summary>Tells users which node a job waits for, and how they end the wait.</summary>
internal sealed record JobWait(string Cause, string Remedy)
{
    internal string Text => $"{Cause}: {Remedy}";
}
