namespace Swarm.Model.Templates;

/// <summary>Lists and maps that are nil in Go: they print as empty ones, and as null in JSON.</summary>
public static class TemplateNil
{
    public static readonly IReadOnlyList<object?> List = new object?[0];
    public static readonly IReadOnlyDictionary<string, string> Map = new Dictionary<string, string>();

    public static bool Is(object? value) => ReferenceEquals(value, List) || ReferenceEquals(value, Map);
}
