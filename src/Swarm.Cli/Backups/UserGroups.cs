namespace Swarm.Cli.Backups;

/// <summary>Finds the volumes that must be saved and restored together, because tasks connect them.</summary>
internal static class UserGroups
{
    public static List<List<T>> Of<T>(IEnumerable<T> volumes, Func<T, IEnumerable<string>> usersOf)
    {
        List<List<T>> groups = [];
        foreach (var volume in volumes)
        {
            var related = groups.FindAll(group => group.SelectMany(usersOf).Intersect(usersOf(volume)).Any());
            groups = [.. groups.Except(related), [.. related.SelectMany(group => group), volume]];
        }

        return groups;
    }
}
