using Swarm.Model;
using Swarm.Store;
using TaskStatus = Swarm.Model.TaskStatus;

namespace Swarm.Api.Tasks;

/// <summary>
/// Presents a task whose node is down. The store keeps it until its successor serves. But programs such as proxies take each running task
/// with the desired state "running" for one that answers, so they see it as shut down until its node returns.
/// </summary>
internal static class SilentTasks
{
    internal static TaskState DesiredStateOf(StoreView view, SwarmTask task)
    {
        if (IsSilent(view, task))
        {
            return TaskState.Shutdown;
        }

        var standsIn =
            task.DesiredState == TaskState.Ready && view.Tasks.Find(task.PredecessorId) is { } predecessor && IsSilent(view, predecessor);
        return standsIn ? TaskState.Running : task.DesiredState;
    }

    /// <summary>Returns whether the task is shown as shut down, although nothing replaces it yet. Our client waits for it.</summary>
    internal static bool IsAwaited(StoreView view, SwarmTask task) =>
        IsSilent(view, task)
        && !view.TasksOfService(task.ServiceId).Any(other => other.PredecessorId == task.Id && other.DesiredState <= TaskState.Running);

    internal static TaskStatus StatusOf(StoreView view, SwarmTask task) =>
        IsSilent(view, task) ? task.Status with { Error = $"its node does not respond; {FateOf(task)}" } : task.Status;

    /// <summary>Neither a job nor a global service replaces such a task.</summary>
    private static string FateOf(SwarmTask task) =>
        task is { Slot: > 0, JobIteration: null }
            ? "it is kept if the node returns before a replacement runs"
            : "it is kept if the node returns";

    private static bool IsSilent(StoreView view, SwarmTask task) =>
        task is { DesiredState: TaskState.Running, Status.State: <= TaskState.Running }
        && view.Nodes.Find(task.NodeId)?.Status.State == NodeState.Down;
}
