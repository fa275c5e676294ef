using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Swarm.Linux;

namespace Swarm.Lab.Containers;

/// <summary>Reads how many packets the rules of an nftables table have counted.</summary>
internal static partial class RuleCounters
{
    /// <param name="table">Its family and its name.</param>
    /// <exception cref="IOException">The table does not exist.</exception>
    public static long Sum(NetworkNamespace space, string table)
    {
        using var nft = space.Start(
            new ProcessStartInfo("nft", ["list table " + table]) { RedirectStandardOutput = true, RedirectStandardError = true }
        );
        var (rules, error) = (nft.StandardOutput.ReadToEnd(), nft.StandardError.ReadToEnd());
        nft.WaitForExit();
        if (nft.ExitCode != 0)
        {
            throw new IOException($"nft cannot read the container's rules: {error.Trim().ReplaceLineEndings(" ")}");
        }

        return Counter().Matches(rules).Sum(counter => long.Parse(counter.Groups[1].ValueSpan, CultureInfo.InvariantCulture));
    }

    [GeneratedRegex("counter packets ([0-9]+)")]
    private static partial Regex Counter();
}
