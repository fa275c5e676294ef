using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Backups;
using Swarm.Contracts.Values;

namespace Swarm.Cli.OwnCommands.Backups;

/// <summary>Writes the files of one `swarm backup`, tells the inventory, and deletes the backups that are surplus then.</summary>
internal sealed class BackupRun(CliContext cli, EngineClient client, BackupLocation location, string passphrase, BackupWriter writer)
{
    private readonly VolumeSources _finder = new(client, TextWriter.Null);

    public required GroupBackup Groups { get; init; }

    public required int? Keep { get; init; }

    public async Task SaveStateAsync(string cluster, CancellationToken cancellation)
    {
        var name = await StoreAsync(await client.SaveStateAsync(cancellation), new BackupInfo(default, Origin: cluster), cancellation);
        await DeleteAsync(cluster, (retention, keep) => retention.AfterSingle(name, keep), cancellation);
    }

    /// <param name="references">What the user has written, by which a volume that moves is found again.</param>
    public async Task SaveVolumesAsync(string[] references, List<VolumeSource> sources, CancellationToken cancellation)
    {
        var report = Reporter((await InventoryAsync(cancellation))?.Now, cancellation);
        var backup = new DataBackup(cli, Groups, () => _finder.FindAsync(references, cancellation), report) { IsOfSet = false };
        var saved = await backup.SaveAsync(sources, cancellation);
        if (saved.Select(outcome => outcome.Error).OfType<string>().Distinct().ToList() is [_, ..] errors)
        {
            throw new CommandException(string.Join('\n', errors));
        }

        await DeleteAsync(
            sources[0].Origin.Owner,
            (retention, keep) => saved.SelectMany(outcome => retention.AfterSingle(outcome.File!, keep)),
            cancellation
        );
    }

    /// <summary>Saves as much as it can, and then fails if anything is missing that the user has not excluded.</summary>
    public async Task SaveSetAsync(string cluster, string[] exclusions, CancellationToken cancellation)
    {
        var report = Reporter((await client.TryDataAsync(cancellation))?.Now, cancellation);
        List<VolumeSource> excluded = [];
        var backup = new DataBackup(cli, Groups, FindAsync, report) { IsOfSet = true };
        var saved = (await backup.SaveAsync(await FindAsync(), cancellation)).FindAll(outcome =>
            (outcome.File, outcome.Error) != (null, null)
        );
        var (state, data, info) = await SaveContentAsync(Describe(cluster, saved), cancellation);
        var lost = LostContent(data, info);
        var omitted = excluded.Select(source => $"{source.Reference}, which was excluded").Concat(lost);
        var name = await StoreAsync(state, info with { Omitted = [.. omitted] }, cancellation);
        if (data?.OutsideImages is [_, ..] images)
        {
            await cli.Out.WriteLineAsync($"A restore needs these images from their registries: {string.Join(", ", images)}");
        }

        foreach (
            var idle in exclusions.Where(text =>
                !excluded.Exists(source => source.IsCalled(text)) && !lost.Exists(what => Names(what, text))
            )
        )
        {
            await cli.Error.WriteLineAsync($"WARNING: --exclude {idle} matches nothing that `swarm node data` lists");
        }

        var hasContent = data is not null && !info.Blobs!.ContainsValue("");
        List<string> failures =
        [
            .. saved.Where(outcome => outcome.File is null).Select(outcome => $"{outcome.Source.Reference}: {outcome.Error}"),
            .. lost.Where(what => !exclusions.Any(text => Names(what, text))),
            .. data is null || hasContent ? [] : new[] { "some images or sent files" },
        ];
        if (hasContent)
        {
            await RecordAsync(new SavedData(data!.Now, IsComplete: failures.Count == 0), cancellation);
        }

        if (failures.Count > 0)
        {
            failures.ForEach(failure => cli.Error.WriteLine($"ERROR: not saved: {failure}"));
            throw new CommandException("the set is incomplete: repair what it lacks, or leave that out with --exclude NAME");
        }

        await DeleteSetsAsync(name, data!, cancellation);

        async Task<List<VolumeSource>> FindAsync()
        {
            var all = await _finder.AllAsync(cancellation);
            excluded = all.FindAll(source => exclusions.Any(source.IsCalled));
            return [.. all.Except(excluded)];
        }
    }

    private static BackupInfo Describe(string cluster, List<SavedSource> saved)
    {
        var members = saved.ConvertAll(outcome => new SetMember(outcome.Source.Name, outcome.Source.Node, $"{outcome.File}", outcome.Freeze)
        {
            VolumeId = outcome.Source is { Id.Length: > 0, Users.Count: > 0 } owned ? owned.Id : null,
            IsAnonymous = outcome.Source.IsAnonymous,
            HasDriverOptions = outcome.Source.HasDriverOptions,
            IsUnwritten = outcome.Source.IsUnwritten,
        });
        return new BackupInfo(default, Origin: cluster)
        {
            Data = members,
            Volumes = members.Where(member => member.VolumeId is not null).ToDictionary(member => member.VolumeId!, member => member.File),
        };
    }

    /// <summary>A part that the cluster has lost is in the set if an earlier one has left it at the location.</summary>
    private static List<string> LostContent(DataList? data, BackupInfo set)
    {
        if (data is null)
        {
            return ["images, large sent files and all data that does not stay with a task, because this manager does not list them"];
        }

        var lacksParts = set.Content!.Blobs.Any(blob => !set.Blobs!.ContainsKey(blob.Digest));
        return [.. data.Stranded.Where(_ => lacksParts).Select(what => $"the parts of {what} that neither a node nor the location has")];
    }

    private static bool Names(string description, string name) =>
        new[] { "files", "image", "repository" }.Any(kind =>
            description.StartsWith($"the parts of {kind} {name} ", StringComparison.Ordinal)
        );

    /// <summary>Begins again if the registry deletes an image meanwhile, because the state that was read may still need it.</summary>
    private async Task<(byte[] State, DataList? Data, BackupInfo Info)> SaveContentAsync(BackupInfo info, CancellationToken cancellation)
    {
        const int maxAttempts = 10;
        var saver = new ContentBackup(cli, location, passphrase, info.Origin!);
        for (var attempt = 1; ; attempt++)
        {
            // Content is stored before a service names it, so a list that is newer than the state has all that the state needs.
            var state = await client.SaveStateAsync(cancellation);
            if (await client.TryDataAsync(cancellation) is not { } data)
            {
                return (state, null, info);
            }

            var content = await client.ContentAsync(cancellation);
            if (await saver.SaveAsync(client, content, mayGiveUp: attempt < maxAttempts, cancellation) is { } blobs)
            {
                return (state, data, info with { Content = content, Blobs = blobs });
            }

            await cli.Out.WriteLineAsync("Reading the state again, because the registry has deleted an image meanwhile");
        }
    }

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
    private Func<VolumeSource, BackupName, long, Task> Reporter(DateTimeOffset? began, CancellationToken cancellation) =>
        async (source, name, size) =>
        {
            await cli.Out.WriteLineAsync($"Saved {writer.FileOf(name)} ({HumanUnits.Size(size)})");
            if (began is { } at)
            {
                await RecordAsync(new SavedData(at, source.Name, source.NodeId, source.Data.Id), cancellation);
            }
        };

    private async Task<BackupName> StoreAsync(byte[] state, BackupInfo info, CancellationToken cancellation)
    {
        var name = BackupName.New(null, cli.Time.GetUtcNow(), info.Origin!);
        var size = await writer.WriteAsync(
            name,
            info with
            {
                Created = name.Time,
            },
            plain => plain.WriteAsync(state, cancellation).AsTask(),
            cancellation
        );
        await cli.Out.WriteLineAsync($"Saved {writer.FileOf(name)} ({HumanUnits.Size(size)})");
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

    private async Task DeleteSetsAsync(BackupName saved, DataList data, CancellationToken cancellation)
    {
        if (Keep is null)
        {
            return;
        }

        var (copies, silent) = await client.ClusterVolumesAsync(withSizes: false, cancellation);
        await DeleteAsync(saved.Origin, (retention, keep) => retention.AfterSet(saved, keep, MayExist), cancellation);

        // No node says which paths it has, and none lists anonymous volumes.
        bool MayExist(BackupName backup) =>
            backup.IsPath
            || silent.Count > 0
            || copies.Any(copy => backup.Has(copy.Name) && backup.Source?.Fits(copy.NodeID, copy.DataID) != false)
            || data.Data.Any(entry => backup.Has(entry.Name) && !copies.Any(copy => copy.Name == entry.Name));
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
}
