using Swarm.Compose.Conversion;

namespace Swarm.Chaos.Stacks;

/// <summary>A placement constraint, as far as it tells the nodes of a lab apart. The cluster enforces it.</summary>
internal sealed record NodeConstraint(string Key, bool IsEqual, string Value)
{
    public const string Labels = "node.labels.";
    public const string Hostname = "node.hostname";

    /// <summary>The label that it asks for, or <c>null</c>.</summary>
    public string? Label => Key.StartsWith(Labels, StringComparison.Ordinal) ? Key[Labels.Length..] : null;

    public static IEnumerable<NodeConstraint> Of(StackService service) =>
        from text in service.Spec.TaskTemplate?.Placement?.Constraints ?? []
        let parts = text.Split(["==", "!="], 2, StringSplitOptions.TrimEntries)
        where parts.Length == 2
        select new NodeConstraint(parts[0], text.Contains("==", StringComparison.Ordinal), parts[1]);

    public bool Allows(PlacedNode node)
    {
        var actual = Key switch
        {
            Hostname => node.Name,
            "node.role" => node.IsManager ? "manager" : "worker",
            _ when Label is { } label => node.Labels.GetValueOrDefault(label, ""),
            _ => null,
        };
        return actual is null || string.Equals(actual, Value, StringComparison.OrdinalIgnoreCase) == IsEqual;
    }
}
