namespace Swarm.Parsers.Tests;

internal static class Texts
{
    public static string Times(this string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    /// <summary>Joins the texts for the numbers from 1 to <paramref name="count"/>.</summary>
    public static string Each(int count, Func<int, string> text) => string.Concat(Enumerable.Range(1, count).Select(text));
}
