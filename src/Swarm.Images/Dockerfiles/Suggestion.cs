using Swarm.Model;

namespace Swarm.Images.Dockerfiles;

/// <summary>Suggests corrections for misspelled words.</summary>
public static class Suggestion
{
    /// <summary>Maximum edit distance of a suggestion.</summary>
    private const int MaxDistance = 2;

    /// <summary>A comparison takes the product of both lengths.</summary>
    private const int MaxLength = 64;

    /// <summary>Returns " (did you mean X?)", or an empty string.</summary>
    public static string For(string word, params ReadOnlySpan<string> known) =>
        Nearest(word, known) is { Length: > 0 } nearest ? $" (did you mean {nearest}?)" : "";

    /// <summary>Returns the most similar known word; empty if none is similar or the word itself is known.</summary>
    public static string Nearest(string word, params ReadOnlySpan<string> known)
    {
        var (nearest, distance) = ("", MaxDistance + 1);
        foreach (var candidate in known)
        {
            if (word.Length > MaxLength || Math.Abs(word.Length - candidate.Length) > MaxDistance)
            {
                continue;
            }

            if (Suggestions.Distance(word, candidate) is var found && found < Math.Min(distance, candidate.Length))
            {
                (nearest, distance) = (candidate, found);
            }
        }

        // A known word is invalid for another reason.
        return distance == 0 ? "" : nearest;
    }

    /// <summary>Pays for comparing a word with names that the Dockerfile has chosen.</summary>
    public static void Pay(string word, int known, DockerfileBudget budget)
    {
        var length = Math.Min(word.Length, MaxLength) + MaxDistance;
        budget.Entries(known);
        budget.Step((long)known * length * length);
    }
}
