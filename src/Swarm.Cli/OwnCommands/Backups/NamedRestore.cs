using Swarm.Api.Client;
using Swarm.Cli.Backups;

namespace Swarm.Cli.OwnCommands.Backups;

/// <summary>Restores the volumes and paths that the user has named. It changes none of them before it has checked all.</summary>
internal sealed class NamedRestore(CliContext cli, EngineClient client)
{
    private const string Alone = "To restore only this, and leave the task with data of different moments, add --alone";

    private readonly VolumeRestore _volumes = new(cli, client);
    private readonly NodeRestore _nodes = new(cli, client);

    public required string? As { get; init; }

    public required string? Node { get; init; }

    public required bool Replaces { get; init; }

    /// <summary>Refuses a choice that would leave a task with data of different moments.</summary>
    public async Task RequireWholeTasksAsync(List<OpenBackup> chosen, CancellationToken cancellation)
    {
        // A copy under another name is no part of the task that had the data.
        foreach (var backup in chosen.Where(backup => NameOf(backup) == backup.Info.Volume))
        {
            var files = backup.Info.Companions ?? [];
            if (files.Except(chosen.Select(other => other.Name)).Any())
            {
                var others = backup.Info.CompanionVolumes ?? files.Select(file => BackupName.TryParse(file)?.Volume ?? file);
                var flags = string.Join(' ', others.Prepend(backup.Info.Volume).Select(volume => $"--volume {volume}"));
                throw new CommandException(
                    $"{backup.Info.Subject()} was saved with other data of its task: restore all with --name {backup.Name} {flags}. {Alone}"
                );
            }
        }

        var replaced = await ReplacedAsync(chosen, cancellation);
        if (replaced.Count == 0)
        {
            return;
        }

        var moments = new Dictionary<string, DateTimeOffset>();
        foreach (var backup in replaced)
        {
            moments[(await client.ClusterVolumeAsync(NameOf(backup), cancellation)).ID] = backup.Info.Created;
        }

        var written = (await new VolumeSources(client, cli.Error).AllAsync(cancellation)).Where(source =>
            moments.ContainsKey(source.Id) || source is { Id.Length: > 0, IsUnwritten: false }
        );
        foreach (var group in UserGroups.Of(written, source => source.Users))
        {
            if (group.Select(source => moments.GetValueOrDefault(source.Id)).Distinct().Count() > 1)
            {
                var flags = string.Join(' ', group.Select(source => $"--volume {source.Name}"));
                throw new CommandException(
                    $"a task has several volumes: restore them with {flags}, from backups that one command has saved. {Alone}"
                );
            }
        }
    }

    public async Task RunAsync(List<OpenBackup> chosen, CancellationToken cancellation)
    {
        foreach (var backup in chosen.DistinctBy(backup => VolumeOrigin.TryParse(backup.Info.Origin ?? "")?.Owner))
        {
            await _volumes.WarnIfForeignAsync(backup.Info, cancellation);
        }

        var replaced = await ReplacedAsync(chosen, cancellation);
        var filled = chosen.Except(replaced).OrderBy(backup => NameOf(backup).Length).ToList();
        foreach (var backup in filled)
        {
            await RequireEmptyAsync(backup, cancellation);
        }

        foreach (var backup in filled)
        {
            if (NodeOf(backup) is not { } node)
            {
                await _volumes.FillAsync(NameOf(backup), backup.Info, backup.Content, cancellation);
                continue;
            }

            await _nodes.FillAsync(NameOf(backup), node, backup, cancellation);
            if (NameOf(backup) == backup.Info.Volume)
            {
                await client.RecordRestoreAsync($"{backup.Info.Volume}@{HostOf(backup.Info)}", node, cancellation);
            }
        }

        await _volumes.ReplaceAsync(replaced.Select(backup => (NameOf(backup), backup)), Node ?? "", cancellation);
    }

    private static string HostOf(BackupInfo info) => info.Node ?? VolumeOrigin.TryParse(info.Origin ?? "")?.Host ?? "";

    private string NameOf(OpenBackup backup) => As ?? backup.Info.Volume!;

    /// <summary>Returns <c>null</c> for the engine's own node, which need not be in a cluster.</summary>
    private string? NodeOf(OpenBackup backup) => Node ?? (Replaces || NameOf(backup).StartsWith('/') ? HostOf(backup.Info) : null);

    /// <summary>Only the volumes that the cluster records can be replaced. Other data of the same task must be empty.</summary>
    private async Task<List<OpenBackup>> ReplacedAsync(List<OpenBackup> chosen, CancellationToken cancellation)
    {
        var volumes = chosen.FindAll(backup => Replaces && !NameOf(backup).StartsWith('/'));
        if (volumes.Count < 2)
        {
            return volumes;
        }

        var all = (await client.ClusterVolumesAsync(withSizes: false, cancellation)).Volumes;
        return volumes.FindAll(backup => all.Any(volume => volume.ID.Length > 0 && volume.Name == NameOf(backup)));
    }

    private async Task RequireEmptyAsync(OpenBackup backup, CancellationToken cancellation)
    {
        var name = NameOf(backup);
        var needsDevice = backup.Info.HasDriverOptions && name == backup.Info.Volume;
        if (NodeOf(backup) is not { } node)
        {
            await _volumes.PrepareAsync(name, backup.Info, needsDevice, cancellation);
        }
        else if (await _nodes.HasFilesAsync(name, node, needsDevice, cancellation))
        {
            throw new CommandException(
                $"{BackupInfo.SubjectOf(name)} on node {node} is not empty, and a restore overwrites no files: "
                    + "stop its service and move them away, or choose another place with --as"
            );
        }
    }
}
