using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.Planning;
using Swarm.Manager.Scheduling.Ranking;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Features.Rebalancing;

/// <summary>
/// Determines which tasks to move so that others fit on their only nodes. For its own waiting tasks, the service that is rebalanced
/// moves those of any service. For the waiting tasks of other services, it moves only its own.
/// </summary>
internal sealed class RoomPlan
{
    private readonly StoreView _view;
    private readonly Dictionary<string, NodeInfo> _nodes;

    /// <param name="limit">Maximum number of moves.</param>
    internal RoomPlan(StoreView view, Service service, int limit)
    {
        _view = view;
        _nodes = RebalancePlan.NodesOf(view);
        foreach (var task in RebalancePlan.TiedTasks(view, _nodes).OrderBy(task => (task.ServiceId != service.Id, task.Slot)))
        {
            var node = _nodes[task.NodeId];
            if (task.Status.Obstacle == TaskObstacle.NoNode && PossibleNodes.LacksRoom(task, node))
            {
                var isOwn = task.ServiceId == service.Id;
                var obstacle = MakeRoom(task, node, mayMove: other => isOwn || other.ServiceId == service.Id, limit);
                Obstacle ??= isOwn ? obstacle : null;
            }
        }
    }

    internal List<TaskMove> Moves { get; } = [];

    /// <summary>Why nothing moves for a waiting task of the service; <c>null</c> if there is no such task.</summary>
    internal string? Obstacle { get; }

    /// <summary>Adds all moves that the task needs, or returns why there are none.</summary>
    private string? MakeRoom(SwarmTask waiting, NodeInfo node, Func<SwarmTask, bool> mayMove, int limit)
    {
        var what = $"a task of service {waiting.ServiceName} waits for room on node {node.Node.Description.Hostname}";
        var predecessor = NodeHealth.AwaitedPredecessorOf(_view, waiting);
        var later = Claims.AfterDepartures(_view, node).Without(task => task.Id == predecessor?.Id, hold => IsFor(waiting, hold));
        var movable = later.Tasks.Where(task => task.Id != waiting.PredecessorId && mayMove(task) && CanLeave(task)).ToList();
        if (Search(later, movable, new(new(waiting))) is not { } moves)
        {
            return $"{what}, but too few of the tasks there can move: they fit on no other node, have data there, or are being updated";
        }

        if (Moves.Count + moves.Count > limit)
        {
            TakeBack(moves);
            return $"{what}, which needs a budget of {moves.Count} moves";
        }

        moves.ForEach(move => later.Remove(move.Task.Id));
        later.Set(later.Assigned(waiting));
        _nodes[node.Id] = later;
        Moves.AddRange(moves);
        return moves.Count == 0 ? $"{what}, and enough tasks are leaving it already" : null;
    }

    /// <summary>
    /// Takes all movable tasks off the node, and puts back each one that the waiting task can do with. If one of the rest finds no other
    /// node, it stays, and the search begins again. Tasks whose move would interrupt their service are put back first, then small ones.
    /// </summary>
    private List<TaskMove>? Search(NodeInfo node, List<SwarmTask> movable, FilterPipeline waiting)
    {
        var byId = movable.ToDictionary(task => task.Id);
        while (node.Without(task => byId.ContainsKey(task.Id)) is var emptied && waiting.Accepts(emptied))
        {
            Stack<SwarmTask> leaving = [];
            foreach (var task in byId.Values.OrderBy(task => (KeepsServing(task), task.Spec.Reservations?.MemoryBytes, task.Slot)))
            {
                emptied.Set(task);
                if (!waiting.Accepts(emptied))
                {
                    emptied.Remove(task.Id);
                    leaving.Push(task);
                }
            }

            var moves = leaving.Select(Move).TakeWhile(move => move is not null).OfType<TaskMove>().ToList();
            if (moves.Count == leaving.Count)
            {
                return moves;
            }

            TakeBack(moves);
            byId.Remove(leaving.ElementAt(moves.Count).Id);
        }

        return null;
    }

    private TaskMove? Move(SwarmTask task)
    {
        var next = RebalancePlan.NextOf(_view, ServiceOf(task));
        var filters = new FilterPipeline(new(next));
        var layout = new Layout(next, [.. _nodes.Values], _view.Now);
        layout.Remove(_nodes[task.NodeId], task);
        var target = layout.Best(node => node.Id != task.NodeId && filters.Accepts(node));
        layout.Add(_nodes[task.NodeId], task);
        target?.Set(target.Assigned(next with { Id = task.Id }));
        return target is null ? null : new(task with { MakesRoom = true }, target.Id);
    }

    private static bool IsFor(SwarmTask waiting, Hold hold) => (hold.Task.ServiceId, hold.Task.Slot) == (waiting.ServiceId, waiting.Slot);

    private void TakeBack(List<TaskMove> moves) => moves.ForEach(move => _nodes[move.ToNodeId].Remove(move.Task.Id));

    /// <summary>Replicas that share the name of a volume or a path are tied to no node, but would leave their files behind.</summary>
    private bool CanLeave(SwarmTask task) =>
        KeptPlaces.NeedsRoom(task)
        && RebalancePlan.IsMovable(_view, task, withVolumes: false)
        && _view.Services.Find(task.ServiceId) is { Spec.Mode: ServiceMode.Replicated, PendingDelete: false } service
        && !task.Spec.Container.Mounts.Any(mount => MountClass.Of(service.Spec, mount) is { HoldsData: true, Place: MountPlace.Volume })
        && !FixedData.Of(_view, task).Any(data => data is { HoldsData: true, Place: not MountPlace.Server })
        && RebalancePlan.IsAtRest(service);

    private bool KeepsServing(SwarmTask task) => ServiceOf(task).Spec is { Replicas: > 1 } or { Update.Order: UpdateOrder.StartFirst };

    private Service ServiceOf(SwarmTask task) => _view.Services.Find(task.ServiceId)!;
}
