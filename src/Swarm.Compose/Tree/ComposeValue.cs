namespace Swarm.Compose.Tree;

/// <summary>A scalar, list or map in a compose file. Values are immutable.</summary>
public abstract record ComposeValue(Origin At)
{
    /// <summary>How the value is merged with the value of an earlier file.</summary>
    public MergeTag Tag { get; init; }

    /// <summary>The position of the value's key, if it has one. A block begins on a later line, and an alias anywhere.</summary>
    public Origin? KeyAt { get; init; }
}

/// <param name="Text">The text, or empty for null.</param>
/// <param name="IsQuoted">Whether it is quoted or a block scalar, and therefore always a string.</param>
public sealed record ComposeScalar(string Text, bool IsQuoted, Origin At) : ComposeValue(At)
{
    public bool IsNull => !IsQuoted && Text is "" or "~" or "null" or "Null" or "NULL";

    /// <summary>Whether this is an absolute path that the file has as a relative one.</summary>
    internal bool WasRelative { get; init; }
}

public sealed record ComposeList(IReadOnlyList<ComposeValue> Items, Origin At) : ComposeValue(At);

/// <param name="Entries">Entries in the order of the file.</param>
public sealed record ComposeMap(OrderedDictionary<string, ComposeValue> Entries, Origin At) : ComposeValue(At)
{
    public ComposeValue? this[string key] => Entries.GetValueOrDefault(key);

    public static ComposeMap Empty(Origin at) => new([], at);

    /// <summary>Returns a copy with the entry replaced, or removed if the value is <c>null</c>.</summary>
    public ComposeMap With(string key, ComposeValue? value)
    {
        var entries = new OrderedDictionary<string, ComposeValue>(Entries, StringComparer.Ordinal);
        if (value is null)
        {
            entries.Remove(key);
        }
        else
        {
            entries[key] = value;
        }

        return this with
        {
            Entries = entries,
        };
    }

    /// <summary>Returns a copy with new values. An entry is removed if its new value is <c>null</c>.</summary>
    internal ComposeMap Select(Func<string, ComposeValue, ComposeValue?> change)
    {
        var entries = new OrderedDictionary<string, ComposeValue>(Entries.Count, StringComparer.Ordinal);
        foreach (var (key, value) in Entries)
        {
            if (change(key, value) is { } changed)
            {
                entries[key] = changed;
            }
        }

        return this with
        {
            Entries = entries,
        };
    }
}

/// <summary>The tags `!reset` and `!override` of the compose specification.</summary>
public enum MergeTag
{
    None,
    Reset,
    Override,
}
