namespace Swarm.Agent;

/// <summary>Shortens what a failed task has printed to one line for its status, which many commands show.</summary>
internal static class FailureOutput
{
    private const int MaxLines = 3,
        MaxLength = 300;

    /// <summary>Shorter parts of a secret, such as a brace, would hide ordinary text.</summary>
    private const int MinPart = 4;

    private const StringSplitOptions Trimmed = StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries;

    /// <param name="secrets">Texts to hide. A secret may be a file of settings, so its words are hidden, too.</param>
    internal static string Of(string output, IEnumerable<string> secrets)
    {
        var hidden = secrets.SelectMany(secret =>
            secret
                .Split([' ', '\t', '\n', '=', ':', '@', '"', '\'', ','], Trimmed)
                .Where(part => part.Length >= MinPart)
                .Append(secret.Trim())
        );
        foreach (var part in hidden.Where(part => part.Length > 0).Distinct().OrderByDescending(part => part.Length))
        {
            output = output.Replace(part, "***", StringComparison.Ordinal);
        }

        var line = string.Join(" | ", output.Split('\n', Trimmed).TakeLast(MaxLines));
        return line.Length <= MaxLength ? line : "..." + string.Concat(line.EnumerateRunes().TakeLast(MaxLength));
    }
}
