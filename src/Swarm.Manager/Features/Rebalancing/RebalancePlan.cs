using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.Planning;
using Swarm.Manager.Scheduling.Ranking;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Rebalancing;

/// <summary>A running task that should move to another node.</summary>
/// <param name="Task">The running task.</param>
/// <param name="ToNodeId">The node that the scheduler would currently choose for its replacement.</param>
public sealed record TaskMove(SwarmTask Task, string ToNodeId);

/// <summary>Determines which running tasks of a service to move, until no move would spread it better by its <see cref="Rank"/>.</summary>
internal static class RebalancePlan
{
    private static readonly TableIndex<SwarmTask> Waiting = TableIndex<SwarmTask>.Where(task =>
        task is { DesiredState: <= TaskState.Running, IsPending: true, Status.Obstacle: not TaskObstacle.Dependency }
        && KeptPlaces.NeedsRoom(task)
    );

    /// <param name="limit">Maximum number of moves, greater than 0.</param>
    /// <param name="withVolumes">Whether tasks that a volume binds to their node may move.</param>
    /// <param name="mayMove">Limits the tasks further.</param>
    internal static IReadOnlyList<TaskMove> Of(
        StoreView view,
        Service service,
        int limit,
        DateTimeOffset now,
        bool withVolumes = false,
        Func<SwarmTask, bool>? mayMove = null
    )
    {
        var movable = view.TasksOfService(service.Id)
            .Where(task => IsMovable(view, task, withVolumes) && mayMove?.Invoke(task) != false)
            .ToList();
        if (movable.Count == 0)
        {
            return [];
        }

        return [.. Moves(NextOf(view, service), movable, NodesOf(view), now).Take(limit)];
    }

    /// <summary>Returns the nodes as the scheduler's next plan leaves them, since it sends no replacement into claimed room.</summary>
    internal static Dictionary<string, NodeInfo> NodesOf(StoreView view) =>
        Planner.Outcome(Snapshot.Of(view)).Nodes.ToDictionary(node => node.Id, node => node.Fork());

    /// <summary>Returns the tasks that wait for their only node, with its id.</summary>
    internal static List<SwarmTask> TiedTasks(StoreView view, Dictionary<string, NodeInfo> nodes) =>
        [
            .. from task in view.Tasks.In(Waiting)
            let only = new PossibleNodes(task, nodes.Values).OnlyOneOf(view, task)
            where only is not null && nodes.ContainsKey(only)
            select task with
            {
                NodeId = only,
            },
        ];

    /// <summary>Applies each move to <paramref name="nodes"/> only when the next one is asked for.</summary>
    internal static IEnumerable<TaskMove> Moves(
        SwarmTask next,
        IEnumerable<SwarmTask> movable,
        Dictionary<string, NodeInfo> nodes,
        DateTimeOffset now
    )
    {
        // Move the newest tasks of a node first, since they have done the least work.
        var byNode = movable
            .OrderBy(task => (task.Meta.CreatedAt, task.Slot))
            .GroupBy(task => nodes[task.NodeId])
            .ToDictionary(tasks => tasks.Key, tasks => new Stack<SwarmTask>(tasks));
        var (layout, filters) = (new Layout(next, [.. nodes.Values], now), new FilterPipeline(new(next)));
        while (
            layout.Fullest(byNode.Keys.Where(node => byNode[node].Count > 0)).Select(MoveFrom).OfType<TaskMove>().FirstOrDefault()
                is { } move
        )
        {
            yield return move;
            var (source, target) = (nodes[move.Task.NodeId], nodes[move.ToNodeId]);
            layout.Remove(source, byNode[source].Pop());
            layout.Add(target, target.Assigned(next with { Id = move.Task.Id }));
        }

        TaskMove? MoveFrom(NodeInfo source)
        {
            var task = byNode[source].Peek();
            return layout.BetterThan(source, task, filters) is { } target ? new(task, target.Id) : null;
        }
    }

    /// <summary>Returns a task of the service as the scheduler would get it. A running one may still have earlier constraints.</summary>
    internal static SwarmTask NextOf(StoreView view, Service service) =>
        KeptPlaces.WithPorts(view, VolumeMap.Prototype(service, 0) with { DesiredState = TaskState.Running });

    internal static bool IsMovable(StoreView view, SwarmTask task, bool withVolumes) =>
        task is { DesiredState: TaskState.Running, Status.State: TaskState.Running, IsRelocating: false }
        && !NodeHealth.IsLost(view.Nodes.Find(task.NodeId))
        && (withVolumes || new VolumeMap(view).Of(task).Count == 0)
        && BindHome.Of(view, task) is null;

    internal static bool IsAtRest(Service service) =>
        service.UpdateStatus?.State
            is not (UpdateState.Updating or UpdateState.RollbackStarted or UpdateState.Paused or UpdateState.RollbackPaused);
}
