using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Orchestration.Slots;

/// <summary>
/// Finds tasks whose reservations no longer fit on their nodes, because a node came back with fewer resources. Nodes
/// are checked only when they change, since the scheduler never overcommits them. Owned by the orchestration loop.
/// </summary>
internal sealed class OvercommittedNodes
{
    private static readonly ResourceFilter Filter = new();

    /// <summary>Ids of the excess tasks, by node.</summary>
    private readonly Dictionary<string, HashSet<string>> _surplus = new(StringComparer.Ordinal);

    internal void Begin(StoreView view)
    {
        _surplus.Clear();
        foreach (var node in view.Nodes)
        {
            Check(view, node);
        }
    }

    /// <summary>Checks the node's current record in <paramref name="view"/>.</summary>
    internal void Check(StoreView view, Node node)
    {
        _surplus.Remove(node.Id);
        if (view.Nodes.Find(node.Id) is { } current && NodeHealth.TakesTasks(current) && SurplusOf(view, current) is { Count: > 0 } surplus)
        {
            _surplus[node.Id] = surplus;
        }
    }

    internal bool IsSurplus(SwarmTask task) => _surplus.TryGetValue(task.NodeId, out var surplus) && surplus.Contains(task.Id);

    /// <summary>Returns the ids of the tasks that no longer fit. The oldest tasks stay.</summary>
    private static HashSet<string> SurplusOf(StoreView view, Node node)
    {
        var info = new NodeInfo(node);
        var surplus = new HashSet<string>(StringComparer.Ordinal);
        var reserving = view.TasksOnNode(node.Id)
            .Where(task =>
                task.Spec.Reservations is not null
                && task.DesiredState <= TaskState.Running
                && task.Status.State >= TaskState.Assigned
                && !task.Status.State.IsTerminal()
                && NodeHealth.AwaitedPredecessorOf(view, task)?.NodeId != node.Id
            );
        foreach (var task in reserving.OrderBy(task => task.Meta.CreatedAt).ThenBy(task => task.Id, StringComparer.Ordinal))
        {
            if (HasNamed(node, task) && Filter.Accepts(new TaskNeeds(task), info))
            {
                info.Set(task);
            }
            else
            {
                surplus.Add(task.Id);
            }
        }

        return surplus;
    }

    /// <summary>
    /// Returns whether the node still has the named resources assigned to the task. Others of the same kind are no
    /// substitute.
    /// </summary>
    private static bool HasNamed(Node node, SwarmTask task) =>
        task.AssignedGeneric.All(given =>
            given.NamedValue is null
            || node.Description.Resources.Generic.Any(one => one.Kind == given.Kind && one.NamedValue == given.NamedValue)
        );
}
