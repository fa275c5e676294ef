using System.Collections.Immutable;

namespace Swarm.Manager.Scheduling.State;

/// <summary>
/// Orders all nodes by the parts of the rank that do not depend on the service: reserved resources, number of tasks, id. A service without
/// tasks on some nodes can take the first suitable one without evaluating the others.
/// </summary>
/// <param name="kind">The resources that determine the load.</param>
internal sealed class NodeOrder(LoadKind kind)
{
    private readonly Dictionary<string, Position> _positions = [];
    private readonly HashSet<NodeInfo> _changed = [];
    private ImmutableSortedSet<Position>.Builder _sorted = ImmutableSortedSet.CreateBuilder<Position>();
    private NodeOrder? _origin;

    internal IEnumerable<NodeInfo> Nodes
    {
        get
        {
            Sort();
            return _sorted.Select(position => position.Node);
        }
    }

    /// <summary>Returns an order in which forks of the nodes can take their places.</summary>
    internal NodeOrder Fork()
    {
        Sort();
        return new(kind) { _origin = this, _sorted = _sorted.ToImmutable().ToBuilder() };
    }

    /// <summary>Marks a node whose counters or capacity have changed, or that was added.</summary>
    internal void MarkChanged(NodeInfo node) => _changed.Add(node);

    internal void Remove(NodeInfo node)
    {
        _changed.Remove(node);
        if (_positions.Remove(node.Id, out var position))
        {
            _sorted.Remove(position);
        }
    }

    private void Sort()
    {
        foreach (var node in _changed)
        {
            if ((_positions.GetValueOrDefault(node.Id) ?? _origin?._positions.GetValueOrDefault(node.Id)) is { } before)
            {
                _sorted.Remove(before);
            }

            _sorted.Add(_positions[node.Id] = new(kind.Of(node), node.Active, node));
        }

        _changed.Clear();
    }

    private sealed record Position(int Load, int Active, NodeInfo Node) : IComparable<Position>
    {
        public int CompareTo(Position? other) =>
            other switch
            {
                _ when Load != other!.Load => Load - other.Load,
                _ when Active != other.Active => Active - other.Active,
                _ => string.CompareOrdinal(Node.Id, other.Node.Id),
            };
    }
}
