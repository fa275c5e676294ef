using System.Globalization;
using System.Text.RegularExpressions;
using Swarm.Linux;

namespace Swarm.Lab.Containers;

/// <summary>What the rules of an nftables table have counted and collected.</summary>
public sealed partial class RuleListing(string text)
{
    /// <summary>The sum of all counters.</summary>
    public long Packets => Counter().Matches(text).Sum(counter => long.Parse(counter.Groups[1].ValueSpan, CultureInfo.InvariantCulture));

    /// <param name="table">Its family and its name.</param>
    /// <exception cref="IOException">The table does not exist.</exception>
    public static RuleListing Of(NetworkNamespace space, string table)
    {
        var result = new ProgramCall("nft", "list table " + table) { Start = space.Start }.Run();
        if (result.Failure is { } error)
        {
            throw new IOException($"nft cannot read the container's rules: {error}");
        }

        return new RuleListing(result.Output);
    }

    public IEnumerable<string> Elements(string set) =>
        Set()
            .Matches(text)
            .Where(one => one.Groups[1].Value == set)
            .SelectMany(one => one.Groups[2].Value.Split(',', StringSplitOptions.TrimEntries));

    [GeneratedRegex("counter packets ([0-9]+)")]
    private static partial Regex Counter();

    [GeneratedRegex(@"set (\w+) \{[^{}]*elements = \{([^}]*)\}")]
    private static partial Regex Set();
}
