using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>
/// Shows the nodes as a service's waiting successors will find them, until it is disposed. A stop-first successor may count on the
/// resources and ports of its own predecessor, and on the ports of a <see cref="PortSwap"/>. For the spread, all predecessors count as
/// gone, in either order.
/// </summary>
internal sealed class Predecessors : IDisposable
{
    private readonly StoreView _view;
    private readonly NodeTable _nodes;
    private readonly List<SwarmTask> _all;
    private SwarmTask? _removed;
    private List<SwarmTask> _partners = [];

    internal Predecessors(StoreView view, NodeTable nodes, SwarmTask sample)
    {
        (_view, _nodes) = (view, nodes);
        var tasks = sample.NodeId.Length > 0 ? view.TasksOnNode(sample.NodeId) : view.TasksOfService(sample.ServiceId);
        _all = [.. tasks.Where(task => task.ServiceId == sample.ServiceId).Select(task => Of(view, task)).OfType<SwarmTask>()];
        _all.ForEach(CountAsLeaving);
    }

    /// <summary>Returns the task that this one is about to replace.</summary>
    internal static SwarmTask? Of(StoreView view, SwarmTask task)
    {
        if (task is not { DesiredState: TaskState.Running, PredecessorId.Length: > 0 })
        {
            return NodeHealth.AwaitedPredecessorOf(view, task);
        }

        var predecessor = view.Tasks.Find(task.PredecessorId);
        return predecessor is { Status.State: >= TaskState.Assigned and <= TaskState.Running } ? predecessor : null;
    }

    internal void MakeRoomFor(SwarmTask successor)
    {
        RestorePartners();
        if (_removed is not null)
        {
            CountAsLeaving(_removed);
        }

        _removed = NodeHealth.AwaitedPredecessorOf(_view, successor);
        if (_removed is not null && _nodes.Find(_removed.NodeId) is { } node)
        {
            node.Remove(_removed.Id);
            node.Leaving.Remove(_removed.Id);
            _partners = PortSwap.PartnersOf(_view, successor, _removed);
            _partners.ForEach(partner => node.Set(partner with { Status = partner.Status with { HostPorts = [] } }));
        }
    }

    public void Dispose()
    {
        RestorePartners();
        foreach (var task in _all)
        {
            var node = _nodes.Find(task.NodeId);
            node?.Set(task);
            node?.Leaving.Clear();
        }
    }

    private void RestorePartners()
    {
        _partners.ForEach(partner => _nodes.Find(partner.NodeId)?.Set(partner));
        _partners = [];
    }

    private void CountAsLeaving(SwarmTask task)
    {
        var node = _nodes.Find(task.NodeId);
        node?.Set(task with { DesiredState = TaskState.Shutdown });
        if (task.DesiredState <= TaskState.Running)
        {
            node?.Leaving.Add(task.Id);
        }
    }
}
