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
    /// may be outdated. A manager logs its id when it starts, and its name afterwards.
    /// </summary>
    public static IEnumerable<LeaderClaim> Claims(string node, IEnumerable<string> lines, DateTimeOffset start)
    {
        var all = lines.ToList();
        var own = all.Select(l => Started().Match(l)).Where(m => m.Success).Select(m => m.Groups["id"].Value).ToHashSet();
        var id = "";
        foreach (var line in all)
        {
            id = Started().Match(line) is { Success: true } started ? started.Groups["id"].Value : id;
            var match = Leads().Match(line);
            var leader = match.Groups["id"].Value == node ? id : match.Groups["id"].Value;
            if (!own.Contains(leader))
            {
                continue;
            }

            var at = DateTimeOffset.Parse(match.Groups["at"].ValueSpan, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);
            yield return new LeaderClaim(
                long.Parse(match.Groups["term"].ValueSpan, CultureInfo.InvariantCulture),
                leader,
                node,
                at - start,
                match.Groups["ready"].Value == "True"
            );
        }
    }

    [GeneratedRegex(@"started Raft on node (?<id>\w+):")]
    private static partial Regex Started();

    [GeneratedRegex(
        @"(?<at>\d{4}-\d\d-\d\dT[\d:.]+Z) .*\] (?<id>[\w-]+)(/\w+)? is the leader in term (?<term>\d+) \(ready: (?<ready>\w+)\)"
    )]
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
