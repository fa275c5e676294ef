using Swarm.Manager.Scheduling.Filters;

namespace Swarm.Manager.Scheduling;

/// <summary>
/// Orders all nodes by the parts of <see cref="Rank"/> that do not depend on the service: reserved resources, number of
/// tasks, id. A service without tasks on some nodes can take the first suitable one without evaluating the others.
/// </summary>
/// <param name="kind">The resources that determine the load.</param>
internal sealed class NodeOrder(LoadKind kind)
{
    private readonly SortedSet<(int Load, int Active, NodeInfo Node)> _sorted = new(ByPosition.Instance);
    private readonly Dictionary<NodeInfo, (int Load, int Active)> _positions = [];
    private readonly HashSet<NodeInfo> _changed = [];

    /// <summary>Marks a node whose counters or capacity have changed, or that was added.</summary>
    internal void MarkChanged(NodeInfo node) => _changed.Add(node);

    internal void Remove(NodeInfo node)
    {
        _changed.Remove(node);
        if (_positions.Remove(node, out var position))
        {
            _sorted.Remove((position.Load, position.Active, node));
        }
    }

    /// <summary>Returns the first nodes that satisfy <paramref name="suits"/>, in order.</summary>
    /// <param name="limit">Maximum number of nodes.</param>
    internal List<NodeInfo> First(int limit, Func<NodeInfo, bool> suits)
    {
        Sort();
        var found = new List<NodeInfo>();
        foreach (var (_, _, node) in _sorted)
        {
            if (found.Count == limit)
            {
                break;
            }

            if (suits(node))
            {
                found.Add(node);
            }
        }

        return found;
    }

    private void Sort()
    {
        foreach (var node in _changed)
        {
            var position = (kind.Of(node), node.Active);
            if (!_positions.TryGetValue(node, out var before))
            {
                _sorted.Add((position.Item1, position.Active, node));
            }
            else if (before != position)
            {
                _sorted.Remove((before.Load, before.Active, node));
                _sorted.Add((position.Item1, position.Active, node));
            }

            _positions[node] = position;
        }

        _changed.Clear();
    }

    private sealed class ByPosition : IComparer<(int Load, int Active, NodeInfo Node)>
    {
        internal static readonly ByPosition Instance = new();

        public int Compare((int Load, int Active, NodeInfo Node) x, (int Load, int Active, NodeInfo Node) y) =>
            x.Load != y.Load ? x.Load.CompareTo(y.Load)
            : x.Active != y.Active ? x.Active.CompareTo(y.Active)
            : string.CompareOrdinal(x.Node.Id, y.Node.Id);
    }
}
