using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>
/// Shows the nodes as a service's waiting successors will find them, until it is disposed. A successor may count on the resources and
/// ports of its own predecessor alone, because it waits for no other. For the spread, all predecessors count as gone.
/// </summary>
internal sealed class Predecessors : IDisposable
{
    private readonly StoreView _view;
    private readonly NodeTable _nodes;
    private readonly List<SwarmTask> _all;

    /// <summary>A limit of replicas per node must also hold if a predecessor stays after all.</summary>
    private readonly bool _hasLimit;
    private SwarmTask? _removed;

    internal Predecessors(StoreView view, NodeTable nodes, SwarmTask sample)
    {
        (_view, _nodes, _hasLimit) = (view, nodes, sample.Spec.Placement.MaxReplicasPerNode > 0);
        var tasks = sample.NodeId.Length > 0 ? view.TasksOnNode(sample.NodeId) : view.TasksOfService(sample.ServiceId);
        _all =
        [
            .. tasks
                .Where(task => task.ServiceId == sample.ServiceId)
                .Select(task => NodeHealth.AwaitedPredecessorOf(view, task))
                .OfType<SwarmTask>(),
        ];
        _all.ForEach(CountAsLeaving);
    }

    internal void MakeRoomFor(SwarmTask successor)
    {
        if (_removed is not null)
        {
            CountAsLeaving(_removed);
        }

        _removed = NodeHealth.AwaitedPredecessorOf(_view, successor);
        if (_removed is not null)
        {
            _nodes.Find(_removed.NodeId)?.Remove(_removed.Id);
        }
    }

    public void Dispose() => _all.ForEach(task => _nodes.Find(task.NodeId)?.Set(task));

    private void CountAsLeaving(SwarmTask task) =>
        _nodes.Find(task.NodeId)?.Set(_hasLimit ? task : task with { DesiredState = TaskState.Shutdown });
}
