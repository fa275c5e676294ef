namespace Swarm.Cli.Backups;

/// <summary>
/// Decides which backups `--keep` deletes. Sets, single states and the single backups of each volume are counted separately, and a
/// file stays as long as a state that stays names it.
/// </summary>
/// <param name="states">The cluster's states at the location. The description of one that cannot be read is <c>null</c>.</param>
internal sealed class Retention(IReadOnlyList<BackupName> all, Dictionary<BackupName, BackupInfo?> states)
{
    public static async Task<Retention> ReadAsync(
        BackupLocation location,
        string passphrase,
        string cluster,
        TextWriter warnings,
        CancellationToken cancellation
    )
    {
        var all = await location.ListAsync(cancellation);
        Dictionary<BackupName, BackupInfo?> states = [];
        foreach (var state in all.Where(name => name.IsState && name.Origin == cluster))
        {
            using var backups = new OpenBackups(location, new(() => Task.FromResult(passphrase)));
            try
            {
                states[state] = (await backups.OpenAsync($"{state}", cancellation)).Info;
            }
            catch (IOException e)
            {
                states[state] = null;
                await warnings.WriteLineAsync(
                    $"WARNING: {state} and the older files that it may need are kept until you delete it: {e.Message}"
                );
            }
        }

        return new Retention(all, states);
    }

    /// <summary>Returns what a new backup of one volume, or of the state alone, makes surplus.</summary>
    public IEnumerable<BackupName> AfterSingle(BackupName saved, int keep)
    {
        var singles = Unneeded(states.Keys).Where(name => !name.IsOfSet);
        return saved.Surplus(singles.Concat(states.Keys.Where(state => states[state] is { Volumes: null })), keep);
    }

    /// <summary>
    /// Returns what a new, complete set makes surplus. Its states come last, so that the next run can finish an interrupted one.
    /// </summary>
    /// <param name="mayExist">Says whether the data of a backup may still exist. Its newest backup then outlives its set.</param>
    public IEnumerable<BackupName> AfterSet(BackupName saved, int keep, Func<BackupName, bool> mayExist)
    {
        var present = all.Select(KeyOf).ToHashSet();

        // A set from a manager that does not list its images replaces none that has them.
        var hasContent = states.Any(state => $"{state.Key}" == $"{saved}" && state.Value?.Content is not null);
        var sets = states.Keys.Where(state => states[state] is { Volumes: not null } set && (hasContent || set.Content is null));
        var earlier = saved.Surplus(sets, keep: 1).ToList();
        var complete = earlier.FindAll(state => MembersOf(state).All(present.Contains));
        if (complete.Count < keep - 1)
        {
            return [];
        }

        var surplus = keep == 1 ? earlier : earlier[(earlier.IndexOf(complete[keep - 2]) + 1)..];
        var members = surplus.SelectMany(MembersOf).ToHashSet();

        var files = Unneeded([.. states.Keys.Except(surplus)]).Where(name => members.Contains(KeyOf(name)) || IsLeftOver(name));
        return [.. files.Where(name => !IsNewest(name) || !mayExist(name)), .. surplus];

        // No state names the files of a backup that was killed, nor those that have outlived their set.
        bool IsLeftOver(BackupName name)
        {
            var isOfOwnSet = name.Blob is null ? name.IsOfSet && name.Source?.Owner == saved.Origin : name.Origin == saved.Origin;
            return isOfOwnSet && surplus.Exists(state => name.Time <= state.Time);
        }

        bool IsNewest(BackupName name) => name.Blob is null && !all.Any(other => other.Time > name.Time && other.IsOfSameSeries(name));
    }

    /// <summary>A state is written after its files, so one that cannot be read may need any that is not newer.</summary>
    private IEnumerable<BackupName> Unneeded(IReadOnlyCollection<BackupName> kept)
    {
        var named = kept.SelectMany(MembersOf).ToHashSet();
        return all.Where(name =>
            !name.IsState && !named.Contains(KeyOf(name)) && !kept.Any(state => states[state] is null && name.Time <= state.Time)
        );
    }

    private IEnumerable<string> MembersOf(BackupName state) => (states[state]?.Members() ?? []).Select(BackupName.TryParse).Select(KeyOf);

    /// <summary>A blob is the same whenever it was stored.</summary>
    private static string KeyOf(BackupName? name) => name?.Blob ?? $"{name}";
}
