using System.Collections.Immutable;
using Swarm.Manager.Scheduling.Filters;

namespace Swarm.Manager.Scheduling.Explanations;

/// <summary>Says what would give a waiting task a node. Each sentence has a remedy for every lack of one node, so it is enough.</summary>
internal static class Advice
{
    private const int MaxWays = 3;

    /// <summary>A node with more lacks is not worth the effort, and its ways would multiply.</summary>
    private const int MaxSteps = 5;

    /// <summary>Of ways that differ only in their node, it returns the smallest. A new node comes last.</summary>
    internal static IEnumerable<string> For(List<NodeVerdict> nodes)
    {
        var onPresentNodes = nodes
            .SelectMany(WaysOf, (node, steps) => (node.Name, Steps: steps))
            .OrderBy(way => way.Steps.Count)
            .ThenBy(way => way.Steps.Max(step => (int)step.Kind))
            .ThenBy(way => way.Steps.Sum(step => step.Shortfall))
            .DistinctBy(way => string.Join(' ', way.Steps.Select(step => $"{(int)step.Kind}")))
            .Take(MaxWays)
            .Select(way => $"A task would fit on {way.Name} if you {string.Join(", and ", way.Steps.Select(step => step.Text))}");
        var onNewNode = nodes.Where(node => node.FitsOnTwin).Take(1).Select(node => $"A task would fit on a new node like {node.Name}");
        return onPresentNodes.Concat(onNewNode);
    }

    private static IEnumerable<ImmutableList<Remedy>> WaysOf(NodeVerdict node)
    {
        if (node.Lacks.Count is 0 or > MaxSteps)
        {
            return [];
        }

        if (node.FitsSoon)
        {
            return [ImmutableList.Create(new Remedy(RemedyKind.Wait, "wait for the tasks that are stopping there"))];
        }

        List<ImmutableList<Remedy>> ways = [ImmutableList<Remedy>.Empty];
        foreach (var lack in node.Lacks)
        {
            ways = ways.SelectMany(_ => lack.Remedies, (steps, remedy) => steps.Add(remedy)).ToList();
        }

        return ways;
    }
}
