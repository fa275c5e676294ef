using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Backups;
using Swarm.Cli.Volumes;
using Swarm.Engine.Volumes;
using Swarm.Images.Archives;

namespace Swarm.Cli.OwnCommands.Backups;

/// <summary>Gives the content of backups to volumes.</summary>
internal sealed class VolumeRestore(CliContext cli, EngineClient client)
{
    /// <summary>Size of a tar archive without members.</summary>
    private const int EmptyArchiveSize = 1024;

    private const int UploadSize = 512 << 10;
    private const int ReadAheadSize = 24 << 20;

    /// <summary>A new cluster restores the volumes of a lost one, so this is no error.</summary>
    public async Task WarnIfForeignAsync(BackupInfo info, CancellationToken cancellation)
    {
        var own = await VolumeOrigins.OfNodeAsync(client, cancellation);
        if (VolumeOrigin.TryParse(info.Origin ?? "") is not { } source)
        {
            await cli.Error.WriteLineAsync("WARNING: the backup is from an older version, and does not say which cluster made it");
        }
        else if (source.Owner != own.Owner)
        {
            await cli.Error.WriteLineAsync(
                $"WARNING: the backup is from another cluster or engine: {source.Owner}, and this is {own.Owner}"
            );
        }
    }

    /// <summary>Makes backups the data of services. The volumes of one task switch together, when all have arrived.</summary>
    /// <param name="node">Empty to let the manager choose.</param>
    public async Task ReplaceAsync(IEnumerable<(string Volume, OpenBackup Backup)> wanted, string node, CancellationToken cancellation)
    {
        List<(ClusterVolume Volume, OpenBackup Backup)> targets = [];
        foreach (var (volume, backup) in wanted)
        {
            targets.Add((await client.ClusterVolumeAsync(volume, cancellation), backup));
        }

        foreach (var group in UserGroups.Of(targets, target => target.Volume.Users))
        {
            List<ClusterVolumeChange> changes = [];
            foreach (var (volume, backup) in group)
            {
                var options = new QueryString()
                    .Add("data", backup.Info.DataId)
                    .Add("prefer", volume.NodeID.Length == 0 ? backup.Info.Node : null)
                    .Add("joins", changes.FirstOrDefault()?.ID)
                    .Add("hold", changes.Count < group.Count - 1);
                changes.Add(await client.ReplaceVolumeAsync(volume.ID, node, backup.Content, options, cancellation));
            }

            foreach (var change in changes)
            {
                await VolumeSwitch.WaitAsync(client, change, cli.Out, cli.Time, cancellation);
            }
        }
    }

    /// <summary>Restores the volumes of a restored state of which no node has a copy. Data that has survived is never replaced.</summary>
    /// <param name="saved">See <see cref="BackupInfo.Volumes"/>.</param>
    /// <param name="namesakes">The copies that are known to be other data.</param>
    public async Task RestoreMissingAsync(
        Dictionary<string, string> saved,
        HashSet<(string Name, string Node)> namesakes,
        OpenBackups backups,
        CancellationToken cancellation
    )
    {
        var (all, silent) = await client.ClusterVolumesAsync(withSizes: true, cancellation);
        if (silent is [var reason, ..])
        {
            throw new CommandException(
                $"no volume was restored, because later data may have survived: {reason}. Repair or remove it, and try again"
            );
        }

        List<string> waiting = [];
        foreach (var group in UserGroups.Of(all.Where(volume => volume.ID.Length > 0), volume => volume.Users))
        {
            if (group.TrueForAll(IsLost) && await TryRestoreAsync(group))
            {
                continue;
            }

            waiting.AddRange(group.Where(volume => volume.State is "missing" or "unclear").Select(volume => volume.Name));
            foreach (var kept in group.Where(volume => !waiting.Contains(volume.Name)))
            {
                await cli.Out.WriteLineAsync($"Kept volume {kept.Name}: node {kept.Node} has its data");
            }
        }

        if (waiting.Count > 0)
        {
            throw new CommandException(
                $"the tasks of these volumes wait for you to choose their data: {string.Join(", ", waiting)}. "
                    + "Their backups could not be restored, or nodes have copies that may be better. `swarm doctor` shows the choices"
            );
        }

        // One damaged file or unmet constraint must not hold up the other services.
        async Task<bool> TryRestoreAsync(List<ClusterVolume> group)
        {
            try
            {
                List<(string, OpenBackup)> wanted = [];
                foreach (var volume in group)
                {
                    wanted.Add((volume.ID, await backups.OpenMemberAsync(saved[volume.ID], cancellation)));
                }

                await ReplaceAsync(wanted, node: "", cancellation);
                return true;
            }
            catch (Exception e) when (e is IOException or EngineClientException or CommandException)
            {
                await cli.Error.WriteLineAsync($"ERROR: {e.Message}");
                return false;
            }
            finally
            {
                backups.Dispose();
            }
        }

        bool IsLost(ClusterVolume volume)
        {
            var copies = all.Where(other => other.Name == volume.Name && other.State is "candidate" or "aside").ToList();
            var isInDoubt = volume.State == "missing" || (volume.State == "unclear" && copies.Count > 0);
            return isInDoubt
                && saved.GetValueOrDefault(volume.ID) is { Length: > 0 }
                && copies.TrueForAll(copy => copy.State == "candidate" && namesakes.Contains((copy.Name, copy.Node)));
        }
    }

    /// <summary>Creates a volume on the engine's node, and fails if it would not take a backup.</summary>
    /// <param name="needsDevice">Whether it must exist with driver options, because a plain directory would hide the device.</param>
    public async Task PrepareAsync(string name, BackupInfo info, bool needsDevice, CancellationToken cancellation)
    {
        if (needsDevice && !(await client.VolumesAsync(cancellation)).Any(volume => volume.Name == name && volume.Options?.Count > 0))
        {
            throw new CommandException(
                $"volume {name} had driver options: create it with them first, or restore it under another name with --as"
            );
        }

        if (name.Length == 0)
        {
            throw new CommandException("the name of the volume is empty", CliContext.UsageError);
        }

        await client.CreateVolumeAsync(new VolumeCreateRequest { Name = name, Labels = info.Labels }, cancellation);

        // A refusal in the middle of a large request would reach this client only as a broken connection.
        await client.BytesAsync(HttpMethod.Post, ImportOf(name), cancellation, new ByteArrayContent(new byte[EmptyArchiveSize]));
    }

    /// <summary>Fills a volume that <see cref="PrepareAsync"/> has accepted.</summary>
    public async Task FillAsync(string name, BackupInfo info, Stream content, CancellationToken cancellation)
    {
        var identity = new QueryString().Add("data", name == info.Volume ? info.DataId : null);
        using (var archive = new StreamContent(new ReadAhead(content, ReadAheadSize), UploadSize))
        {
            await client.BytesAsync(HttpMethod.Post, ImportOf(name) + identity, cancellation, archive);
        }

        await cli.Out.WriteLineAsync($"Restored volume {name}");
        await WarnIfUnusedAsync(name, cancellation);
    }

    private static string ImportOf(string name) => $"/volumes/{Uri.EscapeDataString(name)}/import";

    private async Task WarnIfUnusedAsync(string name, CancellationToken cancellation)
    {
        var self = (await client.InfoAsync(cancellation)).Swarm?.NodeID;
        if (
            await VolumeOrigins.FindAsync(client, name, cli.Error, cancellation) is [{ ID.Length: > 0 } current]
            && (current.NodeID != self || current.State == "missing")
        )
        {
            var instead = current.State is "missing" or "unclear" ? $"because {current.Note}" : $"but the one on node {current.Node}";
            await cli.Error.WriteLineAsync(
                $"WARNING: services do not use this copy, {instead}. "
                    + $"`swarm volume recover {name} --existing --node {self}` switches them to it"
            );
        }
    }
}
