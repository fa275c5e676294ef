using System.Collections.Immutable;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>
/// Applies all node filters to tasks with the same needs, in the order of their cost. The first filter that rejects a
/// node determines the reason.
/// </summary>
internal sealed class FilterPipeline(TaskNeeds needs, Func<INodeFilter, bool>? includes = null)
{
    private static readonly ImmutableArray<INodeFilter> All =
    [
        new ReadyFilter(),
        new ResourceFilter(),
        new PluginFilter(),
        new ConstraintFilter(),
        new PlatformFilter(),
        new BindHomeFilter(),
        new AwaitedDataFilter(),
        new HostPortFilter(),
        new MaxReplicasFilter(),
    ];

    private readonly INodeFilter[] _filters = [.. All.Where(filter => filter.AppliesTo(needs) && includes?.Invoke(filter) != false)];

    /// <summary>Returns the filters that say where a task belongs, whatever the state and the load of the nodes are.</summary>
    internal static FilterPipeline OfPlacement(SwarmTask task) =>
        new(new TaskNeeds(task), filter => filter is ConstraintFilter or PlatformFilter);

    /// <summary>Returns the filters that other services' tasks can make fail.</summary>
    internal static FilterPipeline OfRoom(SwarmTask task) => new(new TaskNeeds(task), filter => filter is ResourceFilter or HostPortFilter);

    internal bool Accepts(NodeInfo node) => FirstRefusal(node) < 0;

    /// <summary>Returns the reason of the first filter that rejects the node, if one does.</summary>
    internal NodeRefusals RefusalOf(NodeInfo node) =>
        FirstRefusal(node) is >= 0 and var first ? _filters[first].Refusal : NodeRefusals.None;

    /// <summary>Returns what the node lacks for every filter that rejects it, and not only for the first.</summary>
    internal IEnumerable<Lack> LacksOf(NodeInfo node) =>
        _filters.Where(filter => !filter.Accepts(needs, node)).SelectMany(filter => filter.LacksOf(needs, node));

    /// <summary>
    /// Explains why none of <paramref name="nodes"/> accepts the task, in Docker's words. The most frequent reason
    /// comes first.
    /// </summary>
    internal string Explain(IEnumerable<NodeInfo> nodes)
    {
        var refusals = new int[_filters.Length];
        foreach (var node in nodes)
        {
            var filter = FirstRefusal(node);
            if (filter >= 0)
            {
                refusals[filter]++;
            }
        }

        var reasons = Enumerable.Range(0, _filters.Length).Where(i => refusals[i] > 0).OrderByDescending(i => refusals[i]).ThenBy(i => i);
        var text = string.Join("; ", reasons.Select(i => _filters[i].Explain(refusals[i])));
        var cause = needs switch
        {
            { Home: { } home } => $": {home.Explain()}",
            _ when needs.Awaited.MinBy(data => data.NodeId.Length) is { } data => $": the task waits for {data.Reference}; {data.Remedy}",
            _ when needs.Task.ServiceLabels.GetValueOrDefault(ProjectLabels.Node) is { } node =>
                $": its project is kept on node {TerminalText.Printable(node)}; `swarm stack deploy --node NODE` moves it",
            _ => UnmetConstraint(nodes),
        };
        return text.Length == 0 ? "no suitable node" : $"no suitable node ({text}){cause}";
    }

    private string UnmetConstraint(IEnumerable<NodeInfo> nodes) =>
        needs.Constraints?.FirstOrDefault(constraint => !nodes.Any(node => constraint.IsSatisfiedBy(node.Node))) is { } unmet
            ? $": none meets {unmet.Key}{(unmet.Equal ? "==" : "!=")}{unmet.Value}"
            : "";

    private int FirstRefusal(NodeInfo node)
    {
        for (var i = 0; i < _filters.Length; i++)
        {
            if (!_filters[i].Accepts(needs, node))
            {
                return i;
            }
        }

        return -1;
    }
}
