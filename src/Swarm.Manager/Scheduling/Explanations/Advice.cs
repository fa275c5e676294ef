using System.Collections.Immutable;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Explanations;

/// <summary>Says what would give a waiting task a node. Each sentence has a remedy for every lack of one node, so it is enough.</summary>
internal static class Advice
{
    private const int MaxWays = 3;

    /// <summary>A node with more lacks is not worth the effort, and its ways would multiply.</summary>
    private const int MaxSteps = 5;

    /// <summary>Of ways that differ only in their node, it returns the smallest. A new node comes last.</summary>
    internal static IEnumerable<string> For(StoreView view, List<NodeVerdict> nodes)
    {
        var onPresentNodes = nodes
            .SelectMany(WaysOf, (node, steps) => (node.Node, Steps: steps))
            .OrderBy(way => way.Steps.Count)
            .ThenBy(way => way.Steps.Max(step => (int)step.Kind))
            .ThenBy(way => way.Steps.Sum(step => step.Shortfall))
            .DistinctBy(way => string.Join(' ', way.Steps.Select(step => $"{(int)step.Kind}")))
            .Take(MaxWays)
            .Select(way => SentenceOf(ReferenceTo(view, way.Node), way.Steps));
        var onNewNode = nodes.Where(node => node.FitsOnTwin).Take(1).Select(node => $"A task would fit on a new node like {node.Name}");
        return onPresentNodes.Concat(onNewNode);
    }

    private static string SentenceOf(string node, ImmutableList<Remedy> steps) =>
        $"A task would fit on {node} if you {string.Join(", and ", steps.Select(step => step.TextFor(node)))}";

    /// <summary>Returns the host name, or the id if a command would take that name for something else.</summary>
    private static string ReferenceTo(StoreView view, Node node)
    {
        var name = node.Description.Hostname;
        var hasOtherMeaning = name is "" or "self" or ['-', ..];
        var isAmbiguous = view.Nodes.Any(other => other.Id != node.Id && (other.Id == name || other.Description.Hostname == name));
        return hasOtherMeaning || isAmbiguous ? node.Id : name;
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
