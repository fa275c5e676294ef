namespace Swarm.Manager.Scheduling.Explanations;

/// <summary>Lists tasks, nodes and data in the sentences of explanations and forecasts.</summary>
internal static class NameList
{
    /// <summary>Beyond this number, things are counted instead of named.</summary>
    internal const int MaxNamed = 5;

    /// <summary>Returns "a, b and c" for at least one name.</summary>
    internal static string Of(List<string> names) => names.Count > 1 ? $"{string.Join(", ", names.SkipLast(1))} and {names[^1]}" : names[0];
}
