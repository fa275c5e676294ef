using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Checkups;

/// <summary>Reports the tasks that the cluster leaves where they are, although an operator may expect them to move.</summary>
internal static class KeptTasks
{
    internal const string Topic = "kept tasks";

    /// <summary>The successors that do not run yet, by their predecessors.</summary>
    private static readonly TableIndex<SwarmTask> Awaited = new(task =>
        task is { DesiredState: <= TaskState.Running, Status.State: < TaskState.Running } ? [task.PredecessorId] : []
    );

    internal static IEnumerable<Condition> Conditions(StoreView view)
    {
        var waiting = view.Tasks.In(Awaited).Keys.Select(view.Tasks.Find).OfType<SwarmTask>().ToLookup(task => task.NodeId);
        return view.Nodes.Select(node => ConditionOf(view, node, waiting[node.Id])).OfType<Condition>();
    }

    private static Condition? ConditionOf(StoreView view, Node node, IEnumerable<SwarmTask> waiting)
    {
        var name = node.Description.Hostname;
        var candidates = node.Status.State == NodeState.Down || NodeHealth.IsDrained(node) ? view.TasksOnNode(node.Id) : waiting;
        var tasks = candidates
            .Where(task => task is { Slot: > 0, DesiredState: TaskState.Running, Status.State: TaskState.Running })
            .ToList();
        var replaced = tasks
            .Select(task => task.ServiceId)
            .Distinct()
            .SelectMany(view.TasksOfService)
            .Where(task => task.DesiredState <= TaskState.Running)
            .Select(task => task.PredecessorId)
            .ToHashSet();
        if (node.Status.State == NodeState.Down)
        {
            // No time ends the wait of a job, which has a condition of its own.
            return tasks.TrueForAll(task => task.JobIteration is not null || replaced.Contains(task.Id))
                ? null
                : Condition.Warning(
                    Topic,
                    node.Id,
                    $"node {name} is down but may return, so its tasks are replaced only after {NodeHealth.Patience.TotalSeconds} s",
                    $"if it is lost, end the wait: swarm node update --availability drain {name}"
                );
        }

        // The conditions of volumes describe the tasks that wait for their data to move.
        var leaving = tasks
            .Where(task => task.ExclusiveVolumes.IsEmpty || replaced.Contains(task.Id))
            .Where(task => NodeHealth.IsDrained(node) || (replaced.Contains(task.Id) && IsMisplaced(view, task)));
        var services = string.Join(", ", leaving.Select(task => task.ServiceName).Distinct().Order(StringComparer.Ordinal));
        var cause = NodeHealth.IsDrained(node) ? "is drained" : "no longer meets their constraints";
        return services.Length == 0
            ? null
            : Condition.Warning(
                Topic,
                node.Id,
                $"tasks of {services} still run on node {name}, which {cause}",
                "they move, or stop at their deadline (label swarm.drain.timeout); swarm service ps shows what they wait for"
            );
    }

    private static bool IsMisplaced(StoreView view, SwarmTask task) =>
        view.Services.Find(task.ServiceId) is { } service && new MisplacedTasks(view, service, new()).ReasonOf(task) is not null;
}
