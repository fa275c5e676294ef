namespace Swarm.Chaos.Yaml;

/// <summary>Compares words, to find keys that were misspelled.</summary>
internal static class Spelling
{
    private const int ShortWord = 4;

    /// <summary>Whether one word becomes the other by one edit, or by two if it is long.</summary>
    public static bool IsNear(string word, string other) =>
        Distance(word, other) <= (Math.Min(word.Length, other.Length) <= ShortWord ? 1 : 2);

    /// <summary>The number of letters to insert, remove or replace (Levenshtein).</summary>
    private static int Distance(string word, string other)
    {
        var row = Enumerable.Range(0, other.Length + 1).ToArray();
        foreach (var letter in word)
        {
            var diagonal = row[0]++;
            for (var i = 1; i < row.Length; i++)
            {
                var replaced = diagonal + (letter == other[i - 1] ? 0 : 1);
                diagonal = row[i];
                row[i] = Math.Min(replaced, Math.Min(row[i], row[i - 1]) + 1);
            }
        }

        return row[^1];
    }
}
