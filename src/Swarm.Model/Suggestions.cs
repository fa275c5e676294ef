namespace Swarm.Model;

/// <summary>Suggests corrections for mistyped words.</summary>
public static class Suggestions
{
    /// <summary>Words that other tools, or other commands of ours, use for the same thing.</summary>
    private static readonly string[][] Synonyms =
    [
        ["ls", "list"],
        ["resume", "unpause"],
        ["proxy", "site", "sites"],
        ["raft", "consensus"],
        ["up", "create"],
        ["down", "delete", "destroy"],
        ["rm", "remove", "delete"],
        ["shell", "exec", "ssh"],
        ["status", "ps"],
        ["create", "save"],
        ["restore", "revert"],
        ["partition", "isolate"],
        ["powercut", "power-cut"],
        ["fill", "disk-full"],
        ["throttle", "disk-slow"],
        ["kill-daemon", "kill --daemon-only"],
    ];

    /// <summary>Returns a synonym among the candidates, or else the nearest one within two edits, or `null`.</summary>
    public static string? Nearest(string word, IEnumerable<string> candidates)
    {
        List<string> known = [.. candidates];
        var synonyms = Synonyms.Where(group => group.Contains(word)).SelectMany(group => group);
        return synonyms.FirstOrDefault(synonym => known.Contains(synonym.Split(' ')[0])) ?? Closest(word, known);
    }

    private static string? Closest(string word, IEnumerable<string> candidates)
    {
        var limit = word.Length <= 3 ? 1 : 2;
        return candidates
            .Select(candidate => (Text: candidate, Distance: Distance(word, candidate)))
            .Where(candidate => candidate.Distance <= limit)
            .OrderBy(candidate => candidate.Distance)
            .ThenBy(candidate => candidate.Text, StringComparer.Ordinal)
            .Select(candidate => candidate.Text)
            .FirstOrDefault();
    }

    /// <summary>The Levenshtein distance.</summary>
    public static int Distance(string left, string right)
    {
        var row = Enumerable.Range(0, right.Length + 1).ToArray();
        for (var i = 1; i <= left.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= right.Length; j++)
            {
                var replaced = diagonal + (left[i - 1] == right[j - 1] ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.Min(replaced, Math.Min(row[j], row[j - 1]) + 1);
            }
        }

        return row[right.Length];
    }
}
