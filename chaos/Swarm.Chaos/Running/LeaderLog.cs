using System.Globalization;
using System.Text.RegularExpressions;
using Swarm.Chaos.Checkers;

namespace Swarm.Chaos.Running;

/// <summary>
/// Extracts leadership claims from a daemon's log. Parses the messages of RaftConsensus and LeadershipTracker in
/// Swarm.Store/Consensus/Raft.
/// </summary>
internal static partial class LeaderLog
{
    /// <summary>
    /// Returns the times at which a manager reported itself as leader. Ignores what it logs about other managers, which
    /// may be outdated.
    /// </summary>
    public static IEnumerable<LeaderClaim> Claims(string node, IEnumerable<string> lines, DateTimeOffset start)
    {
        var all = lines.ToList();
        var own = all.Select(l => Started().Match(l)).Where(m => m.Success).Select(m => m.Groups["id"].Value).ToHashSet();
        foreach (var match in all.Select(l => Leads().Match(l)).Where(m => m.Success && own.Contains(m.Groups["id"].Value)))
        {
            var at = DateTimeOffset.Parse(match.Groups["at"].ValueSpan, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);
            yield return new LeaderClaim(
                long.Parse(match.Groups["term"].ValueSpan, CultureInfo.InvariantCulture),
                match.Groups["id"].Value,
                node,
                at - start,
                match.Groups["ready"].Value == "True"
            );
        }
    }

    [GeneratedRegex(@"started Raft on node (?<id>\w+):")]
    private static partial Regex Started();

    [GeneratedRegex(@"(?<at>\d{4}-\d\d-\d\dT[\d:.]+Z) .*\] (?<id>\w+) is the leader in term (?<term>\d+) \(ready: (?<ready>\w+)\)")]
    private static partial Regex Leads();

    /// <summary>Reads a log file that the daemon may still be writing to.</summary>
    public static List<string> ReadLines(string path)
    {
        using var file = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        var lines = new List<string>();
        while (file.ReadLine() is { } line)
        {
            lines.Add(line);
        }

        return lines;
    }
}
