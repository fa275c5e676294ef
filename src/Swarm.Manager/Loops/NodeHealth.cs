using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Loops;

/// <summary>Common rules of the control loops for tasks and nodes.</summary>
public static class NodeHealth
{
    /// <summary>How long the tasks of a node that is Down are left alone if replacing them would probably do harm.</summary>
    internal static readonly TimeSpan Patience = TimeSpan.FromSeconds(45);

    /// <summary>
    /// A node that was cut off for only two seconds can be down already, because heartbeats are a second apart. It needs up to another
    /// second to connect again, which is when TCP repeats its SYN.
    /// </summary>
    internal static readonly TimeSpan ReconnectTime = TimeSpan.FromMilliseconds(1250);

    /// <summary>Returns whether the node was removed or is Down, so that its tasks cannot be reached.</summary>
    internal static bool IsLost(Node? node) => node is null || node.Status.State == NodeState.Down;

    /// <summary>Returns when a node went Down. Older versions did not record that, so its last change stands for it.</summary>
    internal static DateTimeOffset DownSince(Node node) => node.Status.Since ?? node.Meta.UpdatedAt;

    /// <summary>Returns whether the node still responds but must give up its tasks: it is drained, or its machine shuts down.</summary>
    internal static bool IsDrained(Node node) =>
        node.Spec.Availability == NodeAvailability.Drain || node.Status.State == NodeState.Disconnected;

    /// <summary>Returns whether nothing of the task is running or reachable, so that its slot is free.</summary>
    /// <remarks>For a task of a job, being out of reach is not enough.</remarks>
    internal static bool IsStopped(StoreView view, SwarmTask task) =>
        task.Status.State.IsTerminal()
        || task.Status.State < TaskState.Assigned
        || (IsLost(view.Nodes.Find(task.NodeId)) && !JobTasks.MayBeRunning(view, task));

    /// <summary>Returns whether the task had a container at its last report.</summary>
    internal static bool HasContainer(SwarmTask task) => task.Status.State is TaskState.Starting or TaskState.Running;

    /// <summary>Returns whether the node has said that the task's container has ended, but not yet how.</summary>
    internal static bool HasLost(Node node, SwarmTask task) =>
        task.Status.Container is { } container && node.Status.EndedContainers.Contains(container.ContainerId);

    /// <summary>Returns whether the task runs or is about to, on a node that is alive and keeps it.</summary>
    internal static bool Stays(SwarmTask task, Node? node) =>
        task is { DesiredState: <= TaskState.Running, Status.State: >= TaskState.Assigned and <= TaskState.Running }
        && !IsLost(node)
        && !IsDrained(node!)
        && !HasLost(node!, task);

    /// <summary>Returns whether the task ended without being told to.</summary>
    internal static bool EndedByItself(SwarmTask task) => task.Status.State is TaskState.Complete or TaskState.Failed or TaskState.Rejected;

    /// <summary>Returns whether the task ended by itself before it had run for this long. A restart of its node does not count.</summary>
    internal static bool EndedWithin(SwarmTask task, TimeSpan time) =>
        EndedByItself(task) && !task.Status.IsExitUnknown && task.Uptime <= time;

    /// <summary>Returns the task that must stop before this one starts, and whose resources it may therefore count on.</summary>
    internal static SwarmTask? AwaitedPredecessorOf(StoreView view, SwarmTask task) =>
        task.DesiredState == TaskState.Ready
        && view.Tasks.Find(task.PredecessorId) is { Status.State: >= TaskState.Assigned and <= TaskState.Running } predecessor
            ? predecessor
            : null;

    /// <summary>Returns when a node was drained. If it was not, its last change is the latest that can have made it unsuitable.</summary>
    internal static DateTimeOffset UnsuitableSince(Node node) => node.DrainedAt ?? node.Meta.UpdatedAt;

    /// <summary>Returns whether the node is ready for tasks: neither paused nor drained.</summary>
    public static bool TakesTasks(Node node) => node.Status.State == NodeState.Ready && node.Spec.Availability == NodeAvailability.Active;

    /// <summary>Returns whether the node reports that its disk is full, broken or hanging.</summary>
    internal static bool IsSick(Node? node) =>
        node?.Status.Conditions.Any(condition => condition is { Topic: Condition.StorageTopic, IsWarning: false }) == true;

    /// <summary>Returns whether a change of the node may affect which tasks it can run.</summary>
    internal static bool MattersToTasks(Node? old, Node? now) =>
        old is null
        || now is null
        || old.Role != now.Role
        || old.Status.State != now.Status.State
        || old.Status.Address != now.Status.Address
        || IsSick(old) != IsSick(now)
        || (!ReferenceEquals(old.Spec, now.Spec) && !Codec.AreEqual(old.Spec, now.Spec))
        || (!ReferenceEquals(old.Description, now.Description) && !Codec.AreEqual(old.Description, now.Description));
}
