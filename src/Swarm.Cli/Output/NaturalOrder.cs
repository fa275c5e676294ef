namespace Swarm.Cli.Output;

/// <summary>Orders names as docker's lists do: by code point, but with numbers by their value, so that web2 comes before web10.</summary>
internal sealed class NaturalOrder : IComparer<string?>
{
    public static NaturalOrder Instance { get; } = new();

    public int Compare(string? x, string? y)
    {
        ReadOnlySpan<char> left = x,
            right = y;
        while (left.Length > 0 && right.Length > 0)
        {
            var first = Take(ref left);
            var second = Take(ref right);
            var order = (char.IsAsciiDigit(first[0]), char.IsAsciiDigit(second[0])) switch
            {
                (true, true) => CompareNumbers(first.TrimStart('0'), second.TrimStart('0')),
                (true, false) => -1,
                (false, true) => 1,
                _ => first[0].CompareTo(second[0]),
            };
            if (order != 0)
            {
                return order;
            }
        }

        return left.Length == right.Length ? string.CompareOrdinal(y, x) : left.Length.CompareTo(right.Length);
    }

    /// <summary>Cuts off a number or one other character.</summary>
    private static ReadOnlySpan<char> Take(scoped ref ReadOnlySpan<char> text)
    {
        var end = text.IndexOfAnyExceptInRange('0', '9');
        var part = text[..(end < 0 ? text.Length : Math.Max(end, 1))];
        text = text[part.Length..];
        return part;
    }

    private static int CompareNumbers(ReadOnlySpan<char> left, ReadOnlySpan<char> right) =>
        left.Length == right.Length ? left.SequenceCompareTo(right) : left.Length.CompareTo(right.Length);
}
