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
    private readonly SortedSet<Position> _sorted = [];

    // A fork sorts only the nodes that it has changed. It reads the others from its origin, as far as it needs them.
    private readonly List<Position> _read = [];
    private IEnumerator<Position>? _unread;

    internal IEnumerable<NodeInfo> Nodes
    {
        get
        {
            Sort();
            return (_unread is null ? _sorted : WithInherited()).Select(position => position.Node);
        }
    }

    /// <summary>Returns an order in which forks of the nodes can take their places. Its origin must not change meanwhile.</summary>
    internal NodeOrder Fork()
    {
        Sort();
        return new(kind) { _unread = _sorted.GetEnumerator() };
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
            if (_positions.TryGetValue(node.Id, out var before))
            {
                _sorted.Remove(before);
            }

            _sorted.Add(_positions[node.Id] = new(kind.Of(node), node.Active, node.Id, node));
        }

        _changed.Clear();
    }

    private IEnumerable<Position> WithInherited()
    {
        var own = _sorted.GetEnumerator();
        var hasOwn = own.MoveNext();
        foreach (var inherited in Inherited())
        {
            for (; hasOwn && own.Current.CompareTo(inherited) < 0; hasOwn = own.MoveNext())
            {
                yield return own.Current;
            }

            yield return inherited;
        }

        for (; hasOwn; hasOwn = own.MoveNext())
        {
            yield return own.Current;
        }
    }

    /// <summary>Returns the nodes of the origin that this fork has not changed. A changed node is passed over only once.</summary>
    private IEnumerable<Position> Inherited()
    {
        _read.RemoveAll(position => _positions.ContainsKey(position.Id));
        foreach (var position in _read)
        {
            yield return position;
        }

        while (_unread!.MoveNext())
        {
            if (!_positions.ContainsKey(_unread.Current.Id))
            {
                _read.Add(_unread.Current);
                yield return _unread.Current;
            }
        }
    }

    /// <summary>A position has all that a comparison needs, because reading the nodes would take most of the time of a search.</summary>
    private readonly record struct Position(int Load, int Active, string Id, NodeInfo Node) : IComparable<Position>
    {
        public int CompareTo(Position other) =>
            other switch
            {
                _ when Load != other.Load => Load - other.Load,
                _ when Active != other.Active => Active - other.Active,
                _ => string.CompareOrdinal(Id, other.Id),
            };
    }
}
