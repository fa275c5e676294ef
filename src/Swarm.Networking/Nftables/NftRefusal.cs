namespace Swarm.Networking.Nftables;

/// <summary>Shortens the errors of nft. Each has three lines: a reason, the line of input, and marks below the refused part.</summary>
internal static class NftRefusal
{
    /// <summary>Longest output that is passed on whole. A line of input may be a complete table, and is repeated for each error.</summary>
    private const int MaxLength = 400;

    public static NftException Of(string output)
    {
        var lines = output.Trim().Split('\n');
        var marks = Array.FindIndex(lines, line => line.Contains('^') && line.All(letter => letter is ' ' or '^' or '~'));
        if (output.Length <= MaxLength || marks < 2)
        {
            return new NftException($"nft refused: {output.Trim()}");
        }

        var reason = lines[marks - 2];
        var part = string.Concat(lines[marks - 1].Zip(lines[marks]).Where(pair => pair.Second != ' ').Select(pair => pair.First));
        return new NftException($"nft refused: {reason}: {part[..Math.Min(part.Length, MaxLength)]}");
    }
}
