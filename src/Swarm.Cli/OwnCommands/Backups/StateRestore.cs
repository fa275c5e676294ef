using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Backups;

namespace Swarm.Cli.OwnCommands.Backups;

/// <summary>Restores the state of a cluster, alone or with the rest of its set.</summary>
/// <param name="client"><c>null</c> to only verify the files.</param>
internal sealed class StateRestore(CliContext cli, EngineClient? client, bool isDryRun)
{
    public async Task RestoreAsync(OpenBackup state, CancellationToken cancellation) =>
        await SendAsync(await ReadAsync(state, cancellation), withContent: false, [], cancellation);

    /// <param name="spareNode">Gets the paths and volumes of hosts that this cluster lacks.</param>
    public async Task RestoreSetAsync(OpenBackup state, OpenBackups backups, string? spareNode, CancellationToken cancellation)
    {
        var set = state.Info;
        var volumes = set.Volumes ?? throw new CommandException($"{state.Name} was not made with --all: choose another with --name");
        var bytes = await ReadAsync(state, cancellation);
        var target = isDryRun ? null : client;

        // Tasks need their images at once, but a cluster that refuses the state must not get them.
        var members = set.Data ?? [];
        var places = client is null ? null : await PlaceAsync(client, bytes, members, spareNode, cancellation);
        var lost = await new ContentBackup(cli, backups.Location, state.Passphrase, set.Origin ?? "").RestoreAsync(
            target,
            set,
            cancellation
        );

        var ofNodes = target is null ? null : new SetDataRestore(cli, target, backups, places!);
        if (ofNodes is not null)
        {
            await ofNodes.RestoreAsync(cancellation);
        }

        await SendAsync(bytes, withContent: set.Content is not null, members, cancellation);
        await WarnAsync((set.Omitted ?? []).Select(name => $"not in the backup: {name}"));
        await WarnAsync(LaterBackups(set.DataFiles(), await backups.Location.ListAsync(cancellation)));
        if (target is null)
        {
            await VerifyAsync(set, backups, cancellation);
            if (places?.Homeless.Select(member => member.Reference).ToList() is [_, ..] homeless)
            {
                throw new CommandException($"no node would get {string.Join(", ", homeless)}: add those hosts, or choose one with --node");
            }
        }
        else
        {
            await TagImagesAsync(target, lost == 0 ? set.Content?.Manifests ?? [] : [], cancellation);
            await ofNodes!.ReleaseAsync(cancellation);
            var whole = volumes.Where(volume => !ofNodes.Failed.Exists(member => member.VolumeId == volume.Key)).ToDictionary();
            await new VolumeRestore(cli, target).RestoreMissingAsync(whole, ofNodes.Namesakes, backups, cancellation);
        }

        if (ofNodes?.Failed is [_, ..] failed)
        {
            throw new CommandException($"this data is not restored: {string.Join(", ", failed.Select(member => member.Reference))}");
        }

        if (lost > 0)
        {
            throw new CommandException($"the backup lacks {Plural.Of(lost, "blob")} of images or sent files");
        }
    }

    /// <exception cref="CommandException">A volume of this cluster is in the way.</exception>
    private async Task<SetPlaces> PlaceAsync(
        EngineClient target,
        byte[] state,
        IReadOnlyList<SetMember> members,
        string? spareNode,
        CancellationToken cancellation
    )
    {
        var awaited = (await target.RestoreStateAsync(state, dryRun: true, cancellation)).Awaited;
        var hosts = (await target.NodesAsync(cancellation)).Select(node => node.Description?.Hostname).ToHashSet();
        var places = new SetPlaces(members, awaited ?? [], hosts, spareNode);
        if (places.RefusalBeside((await target.ClusterVolumesAsync(withSizes: false, cancellation)).Volumes) is { } refusal)
        {
            throw new CommandException(refusal);
        }

        foreach (var line in places.Skipped)
        {
            await cli.Out.WriteLineAsync(line);
        }

        return places;
    }

    /// <summary>Without its tag on a manager, the next deployment would look for an image in a registry.</summary>
    private async Task TagImagesAsync(EngineClient target, ContentManifest[] restored, CancellationToken cancellation)
    {
        var images =
            from service in await target.ServicesAsync(cancellation)
            let image = service.Spec!.TaskTemplate!.ContainerSpec!.Image!
            where restored.Any(manifest => image.EndsWith($"@{manifest.Digest}", StringComparison.Ordinal))
            group image by image.Split('@')[0] into same

            // Nothing says which of several images had the tag.
            where same.Distinct().Count() == 1
            select (Tag: same.Key, Image: same.First());
        foreach (var (tag, image) in images)
        {
            try
            {
                if (
                    tag.LastIndexOf(':') is var colon
                    && colon > tag.LastIndexOf('/')
                    && !await target.IsClusterImageAsync(tag, cancellation)
                )
                {
                    await target.PullImageAsync(image, cancellation);
                    await target.TagImageAsync(image, tag[..colon], tag[(colon + 1)..], cancellation);
                }
            }
            catch (EngineClientException e)
            {
                await WarnAsync([$"the services have their image, but no manager has the tag {tag}: {e.Message}"]);
            }
        }
    }

    /// <summary>The set's own files fit its state and each other, so a later one is only offered.</summary>
    private static IEnumerable<string> LaterBackups(IEnumerable<string> files, IReadOnlyList<BackupName> all) =>
        from own in files.Select(BackupName.TryParse).OfType<BackupName>()
        from later in all.Where(other => other.IsOfSameSeries(own) && other.Time > own.Time).TakeLast(1)
        select $"{BackupInfo.SubjectOf(own.Volume!)} has a later backup from {later.Time:u}. "
            + $"To continue from it: swarm restore LOCATION --name {later} --replace";

    private static async Task<byte[]> ReadAsync(OpenBackup state, CancellationToken cancellation)
    {
        using var bytes = new MemoryStream();
        await state.Content.CopyToAsync(bytes, cancellation);
        return bytes.ToArray();
    }

    private async Task VerifyAsync(BackupInfo set, OpenBackups backups, CancellationToken cancellation)
    {
        foreach (var name in set.DataFiles().Where(name => name.Length > 0))
        {
            await cli.Out.WriteLineAsync((await backups.OpenMemberAsync(name, cancellation)).Description);
            backups.Dispose();
        }

        var files = set.Data?.Select(member => (member.Name, member.File))
            ?? set.Volumes!.Select(pair => (Name: pair.Key.Split('~')[0], File: pair.Value));
        if (files.Where(member => member.File.Length == 0).Select(member => member.Name).ToList() is [_, ..] failed)
        {
            throw new CommandException($"the backups of these volumes and paths had failed: {string.Join(", ", failed)}");
        }
    }

    private async Task SendAsync(byte[] state, bool withContent, IReadOnlyList<SetMember> members, CancellationToken cancellation)
    {
        if (client is null)
        {
            return;
        }

        var result = await client.RestoreStateAsync(state, isDryRun, withContent, cancellation);
        await cli.Out.WriteLineAsync(
            $"{(isDryRun ? "Would restore" : "Restored")} the cluster's settings, {Plural.Of(result.Services, "service")}, "
                + $"{Plural.Of(result.Networks, "network")}, {Plural.Of(result.Secrets, "secret")} "
                + $"and {Plural.Of(result.Configs, "config")}"
        );

        // The manager sees only the state, so it takes all data of nodes for missing.
        var waits = members
            .Where(member => member.File.Length > 0)
            .SelectMany(member => new[] { $" waits for {member.Reference}, ", $" waits for {member.Name}, " })
            .ToList();
        await WarnAsync(result.Warnings.Where(warning => !waits.Exists(wait => warning.Contains(wait, StringComparison.Ordinal))));
    }

    private async Task WarnAsync(IEnumerable<string> warnings)
    {
        foreach (var warning in warnings)
        {
            await cli.Error.WriteLineAsync($"WARNING: {warning}");
        }
    }
}
