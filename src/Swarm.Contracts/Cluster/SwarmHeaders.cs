namespace Swarm.Api.Wire;

/// <summary>The headers that extend Docker's responses.</summary>
public static class SwarmHeaders
{
    /// <summary>Has one percent-encoded sentence in each value, for routes whose responses have no body.</summary>
    public const string Warning = "Swarm-Warning";

    /// <summary>The identity and the generation of a volume's data, separated by a space.</summary>
    public const string Data = "Swarm-Data";

    /// <summary>Clients limit the size of the headers.</summary>
    private const int MaxWarnings = 20;

    public static string[] Encode(IEnumerable<string> warnings) => [.. warnings.Take(MaxWarnings).Select(Uri.EscapeDataString)];
}
