using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Backups;

namespace Swarm.Commands.Backups;

/// <summary>Writes the files of one `swarm backup`, tells the inventory, and deletes the backups that are surplus then.</summary>
internal sealed class BackupRun(Cli cli, EngineClient client, BackupLocation location, string passphrase, GroupBackup groups)
{
    /// <summary>Set if the user has named a single file.</summary>
    public required string? File { get; init; }

    public required int? Keep { get; init; }

    public async Task SaveStateAsync(string cluster, CancellationToken cancellation)
    {
        var state = await client.SaveStateAsync(cancellation);
        var name = await StoreAsync(state, new BackupInfo(cli.Time.GetUtcNow(), Origin: cluster), cancellation);
        await DeleteAsync(cluster, (retention, keep) => retention.AfterSingle(name, keep, []), cancellation);
    }

    public async Task SaveVolumesAsync(List<VolumeSource> sources, CancellationToken cancellation)
    {
        var began = (await InventoryAsync(cancellation))?.Now;
        foreach (var group in GroupsOf(sources))
        {
            var names = await SaveAsync(group, began, isOfSet: false, cancellation);
            List<string?> reserved = [];
            if (began is not null && Keep is not null)
            {
                reserved.AddRange((await InventoryAsync(cancellation))?.Data.Select(entry => entry.SetFile) ?? []);
            }

            await DeleteAsync(
                group[0].Origin.Owner,
                (retention, keep) => names.SelectMany(name => retention.AfterSingle(name, keep, reserved)),
                cancellation
            );
        }
    }

    /// <summary>Saves as much as it can: one lost node must not cost the night's backups of all others.</summary>
    public async Task SaveSetAsync(string cluster, List<VolumeSource> sources, CancellationToken cancellation)
    {
        var began = (await client.TryDataAsync(cancellation))?.Now;
        var volumes = sources.ToDictionary(source => source.Id, _ => "");
        foreach (var group in GroupsOf(sources))
        {
            try
            {
                foreach (var (source, file) in group.Zip(await SaveAsync(group, began, isOfSet: true, cancellation)))
                {
                    volumes[source.Id] = $"{file}";
                }
            }
            catch (Exception e) when (e is IOException or EngineClientException)
            {
                await cli.Error.WriteLineAsync($"ERROR: {e.Message}");
            }
        }

        var (state, data, info) = await SaveContentAsync(cluster, volumes, cancellation);
        var name = await StoreAsync(state, info with { Created = cli.Time.GetUtcNow() }, cancellation);
        await LeaveSecondAsync(name.Time, cancellation);
        if (data?.OutsideImages is [_, ..] images)
        {
            await cli.Out.WriteLineAsync($"A restore needs these images from their registries: {string.Join(", ", images)}");
        }

        foreach (var omitted in info.Omitted!)
        {
            await cli.Error.WriteLineAsync($"WARNING: not saved: {omitted}");
        }

        if (data is not null && !info.Blobs!.ContainsValue(""))
        {
            await RecordAsync(new SavedData(data.Now, IsComplete: !volumes.ContainsValue("")), cancellation);
        }

        if (sources.FindAll(source => volumes[source.Id].Length == 0) is [_, ..] failed)
        {
            throw new CommandException(
                $"the backups of these volumes have failed: {string.Join(", ", failed.Select(source => source.Name))}"
            );
        }

        if (info.Members().Contains(""))
        {
            throw new CommandException("the backups of some images or sent files have failed");
        }

        await DeleteAsync(cluster, (retention, keep) => retention.AfterSet(name, keep), cancellation);
    }

    /// <summary>Names count whole seconds. A command that followed a set within the same one would overwrite files of that set.</summary>
    private async Task LeaveSecondAsync(DateTimeOffset time, CancellationToken cancellation)
    {
        while (cli.Time.GetUtcNow() is var now && now.ToUnixTimeSeconds() == time.ToUnixTimeSeconds())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(1000 - now.Millisecond), cli.Time, cancellation);
        }
    }

    /// <summary>Begins again if the registry deletes an image meanwhile, because the state that was read may still need it.</summary>
    private async Task<(byte[] State, DataList? Data, BackupInfo Info)> SaveContentAsync(
        string cluster,
        Dictionary<string, string> volumes,
        CancellationToken cancellation
    )
    {
        const int maxAttempts = 10;
        var saver = new ContentBackup(cli, location, passphrase, cluster);
        for (var attempt = 1; ; attempt++)
        {
            // Content is stored before a service names it, so a list that is newer than the state has all that the state needs.
            var state = await client.SaveStateAsync(cancellation);
            var data = await client.TryDataAsync(cancellation);
            var info = new BackupInfo(default, Origin: cluster) { Volumes = volumes, Omitted = OmittedFrom(data, volumes) };
            if (data is null)
            {
                return (state, data, info);
            }

            var content = await client.ContentAsync(cancellation);
            if (await saver.SaveAsync(client, content, mayGiveUp: attempt < maxAttempts, cancellation) is { } blobs)
            {
                return (state, data, info with { Content = content, Blobs = blobs });
            }

            await cli.Out.WriteLineAsync("Reading the state again, because the registry has deleted an image meanwhile");
        }
    }

    private static List<string> OmittedFrom(DataList? data, Dictionary<string, string> volumes)
    {
        if (data is null)
        {
            return ["images, large sent files and all data that does not stay with a task, because this manager does not list them"];
        }

        var left =
            from entry in data.Data
            where !entry.IsOnManagers && !volumes.ContainsKey(entry.ID)
            let users = string.Concat(entry.NeededBy.Take(1).Select(need => $" of service {need.Service}"))
            select $"{entry.Kind} {entry.Name}@{entry.Node}{users}";
        return [.. left.Distinct(), .. data.Stranded.Select(name => $"the parts of {name} that neither a node nor the location has")];
    }

    private IEnumerable<List<VolumeSource>> GroupsOf(List<VolumeSource> sources) =>
        UserGroups.Of(sources, source => source.Users.Where(_ => groups.Pause).Select(user => $"{user}@{source.NodeId}"));

    /// <summary>Volumes can also be saved on a worker, and without a quorum.</summary>
    private async Task<DataList?> InventoryAsync(CancellationToken cancellation)
    {
        try
        {
            return await client.TryDataAsync(cancellation);
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.ServiceUnavailable)
        {
            return null;
        }
    }

    /// <param name="began">The manager's time, or <c>null</c> if there is no inventory to tell.</param>
    private async Task<List<BackupName>> SaveAsync(
        List<VolumeSource> group,
        DateTimeOffset? began,
        bool isOfSet,
        CancellationToken cancellation
    )
    {
        if (group.Find(source => source.Obstacle is not null) is { } unreadable)
        {
            throw new IOException(unreadable.Obstacle);
        }

        var now = cli.Time.GetUtcNow();
        var names = group.ConvertAll(source => new BackupName(source.Name, now, $"{source.Origin}"));
        var sizes = await groups.SaveAsync(group, names.ConvertAll(FileOf), now, cancellation);
        foreach (var (source, name, size) in group.Zip(names, sizes))
        {
            await cli.Out.WriteLineAsync($"Saved {FileOf(name)} ({HumanSize.Format(size)})");
            if (began is { } at)
            {
                await RecordAsync(new SavedData(at, source.Name, source.NodeId, source.Data.Id, isOfSet ? $"{name}" : null), cancellation);
            }
        }

        return names;
    }

    private async Task<BackupName> StoreAsync(byte[] state, BackupInfo info, CancellationToken cancellation)
    {
        var name = new BackupName(null, info.Created, info.Origin!);
        var size = await location.StoreAsync(
            FileOf(name),
            output => BackupFile.WriteAsync(output, passphrase, info, plain => plain.WriteAsync(state, cancellation).AsTask()),
            cancellation
        );
        await cli.Out.WriteLineAsync($"Saved {FileOf(name)} ({HumanSize.Format(size)})");
        return name;
    }

    private async Task RecordAsync(SavedData saved, CancellationToken cancellation)
    {
        try
        {
            await client.RecordBackupAsync(saved, cancellation);
        }
        catch (EngineClientException e)
        {
            await cli.Error.WriteLineAsync($"WARNING: `swarm node data` will not show this backup: {e.Message}");
        }
    }

    private async Task DeleteAsync(string cluster, Func<Retention, int, IEnumerable<BackupName>> choose, CancellationToken cancellation)
    {
        if (Keep is not { } count)
        {
            return;
        }

        foreach (var old in choose(await Retention.ReadAsync(location, passphrase, cluster, cli.Error, cancellation), count))
        {
            await location.DeleteAsync($"{old}", cancellation);
            await cli.Out.WriteLineAsync($"Deleted {old}");
        }
    }

    private string FileOf(BackupName name) => File ?? $"{name}";
}
