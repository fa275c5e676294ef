using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.State;

/// <summary>The scheduler's view of all nodes, and the orders in which it considers them. Only commits change it.</summary>
internal sealed class NodeTable
{
    private readonly Dictionary<string, NodeInfo> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<LoadKind, NodeOrder> _orders = [];
    private readonly Dictionary<string, NodeBranches> _branches = new(StringComparer.Ordinal);

    /// <summary>Maximum number of placement preferences whose branches are cached.</summary>
    private static readonly int MaxBranches = Thresholds.Current.CachedBranches;

    /// <summary>Cached list of <see cref="_nodes"/>, cleared when a node is added or removed.</summary>
    private List<NodeInfo>? _all;

    /// <summary>Increases with every change of a node, its counters or its failures.</summary>
    internal long Version { get; private set; }

    /// <summary>All nodes, ordered by id.</summary>
    internal IReadOnlyList<NodeInfo> All => _all ??= [.. _nodes.Values.OrderBy(node => node.Id, StringComparer.Ordinal)];

    internal NodeInfo? Find(string id) => _nodes.GetValueOrDefault(id);

    /// <summary>Adds a node without tasks, or updates its record. Returns the node if it is new.</summary>
    internal NodeInfo? Set(Node node)
    {
        if (_nodes.TryGetValue(node.Id, out var known))
        {
            var hasOtherLabels = known.Node.Spec.Annotations.Labels != node.Spec.Annotations.Labels;
            var hasOtherEngineLabels = known.Node.Description.EngineLabels != node.Description.EngineLabels;
            if (hasOtherLabels || hasOtherEngineLabels)
            {
                _branches.Clear();
            }

            known.Node = node;
            MarkChanged(known);
            return null;
        }

        var added = new NodeInfo(node, MarkChanged);
        _nodes[node.Id] = added;
        ClearCaches();
        MarkChanged(added);
        return added;
    }

    internal void Remove(string id)
    {
        if (_nodes.Remove(id, out var removed))
        {
            ClearCaches();
            foreach (var order in _orders.Values)
            {
                order.Remove(removed);
            }
        }
    }

    internal NodeOrder OrderBy(LoadKind kind)
    {
        if (!_orders.TryGetValue(kind, out var order))
        {
            _orders[kind] = order = new NodeOrder(kind);
            foreach (var node in _nodes.Values)
            {
                order.MarkChanged(node);
            }
        }

        return order;
    }

    /// <summary>Returns all nodes, grouped by their values for the preferences.</summary>
    internal NodeBranches By(ImmutableArray<string> preferences)
    {
        var key = preferences.IsDefaultOrEmpty ? "" : string.Join('\0', preferences);
        if (!_branches.TryGetValue(key, out var branches))
        {
            if (_branches.Count >= MaxBranches)
            {
                _branches.Clear();
            }

            _branches[key] = branches = NodeBranches.Of(All, preferences);
        }

        return branches;
    }

    private void ClearCaches()
    {
        Version++;
        _all = null;
        _branches.Clear();
    }

    private void MarkChanged(NodeInfo node)
    {
        Version++;
        foreach (var order in _orders.Values)
        {
            order.MarkChanged(node);
        }
    }
}
