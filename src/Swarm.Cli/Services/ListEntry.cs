namespace Swarm.Cli.Services;

/// <summary>How flags add entries to one list of a service, and remove them.</summary>
/// <param name="Parse">Returns the entries that a value stands for. Throws <see cref="FormatException"/> for an invalid one.</param>
/// <param name="KeyOf">An entry replaces the one with the same key.</param>
internal sealed record ListEntry<T>(Func<string, IReadOnlyList<T>> Parse, Func<T, string?> KeyOf)
{
    /// <summary>Returns whether the value of an -rm flag means an entry. By default, that value is the key.</summary>
    public Func<T, string, bool>? Matches { get; init; }

    /// <summary>Applies the value of an -rm flag to the whole list, if that takes more than <see cref="Matches"/>.</summary>
    public Func<IReadOnlyList<T>, string, IReadOnlyList<T>>? Remove { get; init; }

    /// <summary>Checks a value as soon as it is read. By default, it is parsed.</summary>
    public Action<string>? Check { get; init; }

    /// <summary>Throws <see cref="FormatException"/> for an invalid value of an -rm flag.</summary>
    public Action<string>? CheckRemoval { get; init; }

    /// <summary>The error for two values with one key. Without it, the last one counts.</summary>
    public string? Conflict { get; init; }

    /// <exception cref="CommandException">Two values are in conflict.</exception>
    public IReadOnlyList<T> With(IReadOnlyList<T>? list, IEnumerable<string> values)
    {
        var added = values.SelectMany(Parse).ToList();
        if (Conflict is not null && added.GroupBy(KeyOf).FirstOrDefault(same => same.Count() > 1) is { } repeated)
        {
            throw new CommandException($"{Conflict}: {repeated.Key}");
        }

        return SpecParts.Merge(list, added, KeyOf);
    }

    public IReadOnlyList<T> Without(IReadOnlyList<T> list, string value) =>
        Remove?.Invoke(list, value) ?? [.. list.Where(entry => !(Matches?.Invoke(entry, value) ?? KeyOf(entry) == value))];
}
