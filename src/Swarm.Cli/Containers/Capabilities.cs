namespace Swarm.Cli.Containers;

/// <summary>The lists of --cap-add and --cap-drop.</summary>
internal static class Capabilities
{
    private const string All = "ALL",
        Reset = "RESET";

    /// <summary>Returns the names as the API has them, in order and without repetitions: net_admin becomes CAP_NET_ADMIN.</summary>
    public static List<string> Normalize(IEnumerable<string>? names) =>
        [
            .. (names ?? [])
                .Select(name => name.Trim().ToUpperInvariant())
                .Select(name => name is All or Reset || name.StartsWith("CAP_", StringComparison.Ordinal) ? name : "CAP_" + name)
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>
    /// Applies the flags to a service's lists. A flag first cancels an entry of the other list, and RESET empties its own list.
    /// A name that both flags have is added.
    /// </summary>
    public static (List<string> Added, List<string> Dropped) Change(
        (IReadOnlyList<string>? Added, IReadOnlyList<string>? Dropped) before,
        IEnumerable<string> add,
        IEnumerable<string> drop
    )
    {
        var (toAdd, toDrop) = (Normalize(add), Normalize(drop));
        var added = toAdd.Remove(Reset) ? [] : Normalize(before.Added);
        var dropped = toDrop.Remove(Reset) ? [] : Normalize(before.Dropped);
        foreach (var name in toDrop.Except(toAdd))
        {
            if (!added.Remove(name))
            {
                dropped.Add(name);
            }
        }

        foreach (var name in toAdd)
        {
            if (!dropped.Remove(name))
            {
                added.Add(name);
            }
        }

        return (added.Contains(All) ? [All] : Normalize(added), dropped.Contains(All) ? [All] : Normalize(dropped));
    }
}
