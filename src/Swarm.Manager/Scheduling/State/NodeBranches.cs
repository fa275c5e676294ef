using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.State;

/// <summary>
/// A tree of nodes grouped by their values for the placement preferences, outermost first. Inner levels contain
/// branches, the last level contains nodes.
/// </summary>
internal sealed record NodeBranches(IReadOnlyList<NodeInfo> Nodes, IReadOnlyList<NodeBranches> Branches)
{
    internal static NodeBranches Of(IReadOnlyList<NodeInfo> nodes, ImmutableArray<string> preferences) =>
        Of(nodes, preferences.IsDefault ? [] : preferences.AsSpan());

    private static NodeBranches Of(IReadOnlyList<NodeInfo> nodes, ReadOnlySpan<string> preferences)
    {
        if (preferences.IsEmpty)
        {
            return new NodeBranches(nodes, []);
        }

        var (first, branches) = (preferences[0], new List<NodeBranches>());
        foreach (var same in nodes.GroupBy(node => ValueOf(first, node.Node), StringComparer.Ordinal))
        {
            branches.Add(Of([.. same], preferences[1..]));
        }

        return new NodeBranches([], branches);
    }

    internal static string ValueOf(string descriptor, Node node) =>
        ValueIn(node.Spec.Annotations.Labels, "node.labels.", descriptor)
        ?? ValueIn(node.Description.EngineLabels, "engine.labels.", descriptor)
        ?? "";

    private static string? ValueIn(IReadOnlyDictionary<string, string> labels, string prefix, string descriptor) =>
        descriptor.StartsWith(prefix, StringComparison.OrdinalIgnoreCase) ? labels.GetValueOrDefault(descriptor[prefix.Length..]) : null;
}
