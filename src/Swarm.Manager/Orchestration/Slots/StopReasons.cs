using Swarm.Model;

namespace Swarm.Manager.Orchestration.Slots;

/// <summary>What a task that the cluster has stopped shows as its error. `service ps` prints the first 29 characters.</summary>
public static class StopReasons
{
    internal const string Update = "replaced by an update";
    internal const string Rollback = "replaced by a rollback";
    internal const string Rebalance = "moved by a rebalance";
    internal const string Excluded = "an update excluded its node";
    internal const string VolumeMove = "its volume is moving, missing or being replaced";
    internal const string NodeRemoved = "its node was removed";
    internal const string ScaledDown = "the service was scaled down";
    internal const string ServiceRemoved = "the service was removed";
    internal const string NextRun = "the job was started again";
    internal const string RunEnded = "the run of the job was ended";
    internal const string CompletedElsewhere = "another task has completed its work";
    internal const string NotStarted = "it did not start in time";
    internal const string NotNeeded = "the earlier task was kept";
    internal const string Superseded = "another task took its place";

    /// <summary>SwarmKit's text.</summary>
    internal const string Unsuitable = "assigned node no longer meets constraints";

    internal static string Silent(Node node) => $"node {node.Description.Hostname} did not respond";

    public static string Drained(Node node) => $"node {node.Description.Hostname} was drained";

    internal static string Sick(Node node) => $"the disk of node {node.Description.Hostname} has failed";

    /// <summary>Returns why a node runs no task at all, or <c>null</c> if it may. Silence is no such reason.</summary>
    internal static string? Of(Node? node) =>
        node switch
        {
            null => NodeRemoved,
            { Status.State: NodeState.Disconnected } => $"node {node.Description.Hostname} was shut down",
            { Spec.Availability: NodeAvailability.Drain } => Drained(node),
            _ => null,
        };

    /// <summary>Returns the task with the order to stop. One that has ended or is already stopping keeps its own reason.</summary>
    internal static SwarmTask Stopped(this SwarmTask task, string reason, TaskState desired = TaskState.Shutdown)
    {
        var hasReason = task.Status.State.IsTerminal() || task.DesiredState > TaskState.Running;
        return task with { DesiredState = desired, Status = hasReason ? task.Status : task.Status with { Error = reason } };
    }
}
