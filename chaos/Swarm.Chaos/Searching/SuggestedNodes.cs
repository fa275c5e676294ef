using Swarm.Chaos.Stacks;
using Swarm.Compose.Conversion;

namespace Swarm.Chaos.Searching;

/// <summary>Chooses nodes and labels on which the constraints of a stack can be met.</summary>
internal static class SuggestedNodes
{
    private const int MaxNumber = 9;

    /// <param name="managers">The least number of managers.</param>
    /// <param name="workers">The least number of workers.</param>
    public static IReadOnlyList<PlacedNode> For(Stack stack, int managers, int workers)
    {
        var named = stack.Services.SelectMany(NodeConstraint.Of).Where(c => c.Key == NodeConstraint.Hostname).Select(c => c.Value).ToList();
        List<PlacedNode> nodes = [.. Nodes('w', workers), .. Nodes('m', managers)];
        foreach (var service in stack.Services)
        {
            var constraints = NodeConstraint.Of(service).ToList();
            var wanted = constraints
                .Where(c => c is { IsEqual: true, Label: not null })
                .Select(c => KeyValuePair.Create(c.Label!, c.Value))
                .ToList();
            var chosen = nodes
                .OrderBy(node => node.Labels.Count)
                .Select(node => node with { Labels = node.Labels.UnionBy(wanted, label => label.Key).ToDictionary() })
                .Where(node => constraints.TrueForAll(constraint => constraint.Allows(node)))
                .Take(ServiceDescription.Of(service).Replicas ?? 1)
                .ToDictionary(node => node.Name);
            nodes = nodes.ConvertAll(node => chosen.GetValueOrDefault(node.Name, node));
        }

        return nodes;

        IEnumerable<PlacedNode> Nodes(char role, int least) =>
            Enumerable
                .Range(1, Math.Max(least, Enumerable.Range(1, MaxNumber).LastOrDefault(number => named.Contains($"{role}{number}"))))
                .Select(number => new PlacedNode($"{role}{number}", role == 'm', new Dictionary<string, string>()));
    }
}
