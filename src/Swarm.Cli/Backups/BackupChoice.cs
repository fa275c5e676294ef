namespace Swarm.Cli.Backups;

/// <summary>Decides which backup a restore may mean.</summary>
internal static class BackupChoice
{
    /// <summary>Returns the newest backup of each series that fits. The user must choose if there are several.</summary>
    /// <param name="all">The backups of one volume's name, or of states, oldest first.</param>
    /// <param name="origin">What the user asked for: a whole origin, a host name or a cluster's id.</param>
    /// <param name="owner">The cluster that restores a volume. Its own backups hide those of others.</param>
    public static List<BackupName> Candidates(IReadOnlyList<BackupName> all, string? origin, string? owner)
    {
        var series = all.GroupBy(one => one.Series).Where(group => origin is null || group.Any(one => IsFrom(one, origin))).ToList();
        var known = series.SelectMany(group => group).Where(one => one.Source is not null).ToList();
        var newest = series.Select(group => group.Last()).Where(one => !known.Exists(later => Continues(later, one))).ToList();
        if (owner is not null && newest.Exists(one => one.Source?.Owner == owner))
        {
            newest.RemoveAll(one => one.Source is { } source && source.Owner != owner);
        }

        return newest;
    }

    private static bool IsFrom(BackupName backup, string origin) =>
        origin == backup.Origin
        || $"{origin}.{backup.Source?.Data}" == backup.Origin
        || origin == backup.Source?.Host
        || origin == backup.Source?.Owner;

    /// <summary>Older versions named only the host, or not the data.</summary>
    private static bool Continues(BackupName later, BackupName old) =>
        later.Time >= old.Time && (later.Source!.Host == old.Origin || later.Series == $"{old.Series}.{later.Source.Data}");
}
