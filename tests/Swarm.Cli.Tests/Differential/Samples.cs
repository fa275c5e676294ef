namespace Swarm.Cli.Tests.Differential;

/// <summary>The values that generated command lines and compose files use.</summary>
internal static class Samples
{
    private static readonly Dictionary<string, string[]> OfFlags = Read("flag-values.txt");

    public static Dictionary<string, string[]> OfComposeKeys { get; } = Read("compose-keys.txt");

    /// <summary>The first value is valid. A flag of a new type fails here until the file has values for it.</summary>
    public static string[] Of(Flag flag)
    {
        if (flag.IsSwitch)
        {
            return [flag.Default == "true" ? "false" : "true", "true", "false"];
        }

        var stem = flag.Name.EndsWith("-add", StringComparison.Ordinal) ? flag.Name[..^"-add".Length] : flag.Name;
        return OfFlags.GetValueOrDefault(flag.Name) ?? OfFlags.GetValueOrDefault(stem) ?? OfFlags[$"<{flag.Type}>"];
    }

    private static Dictionary<string, string[]> Read(string file) =>
        File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Differential", file))
            .Where(line => !line.StartsWith('#'))
            .Select(line => line.Split(": ", 2))
            .ToDictionary(pair => pair[0], pair => pair[1].Split(" | "));
}
