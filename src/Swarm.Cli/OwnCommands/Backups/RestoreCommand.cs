using System.CommandLine;
using System.Net.Http.Headers;
using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Cli.Backups;
using Swarm.Cli.Volumes;
using Swarm.Engine.Containers;
using Swarm.Engine.Volumes;
using Command = System.CommandLine.Command;

namespace Swarm.Commands.Backups;

/// <summary>`swarm restore LOCATION`.</summary>
internal sealed class RestoreCommand(Cli cli)
{
    /// <summary>Size of a tar archive without members.</summary>
    private const int EmptyArchiveSize = 1024;

    private readonly BackupArguments _arguments = new(cli);
    private readonly Option<bool> _verify = new("--verify") { Description = "Only check that the backup is complete and can be decrypted" };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only show what a restore of the cluster's state would do" };
    private readonly Option<string?> _as = new("--as") { Description = "Give the restored volume another name", HelpName = "name" };
    private readonly Option<string?> _volume = new("--volume")
    {
        Description = "Restore this volume to the engine's node instead of the cluster's state",
        HelpName = "name",
    };
    private readonly Option<bool> _replace = new("--replace")
    {
        Description = "Make the backup the data of a service's volume, and set its present data aside",
    };
    private readonly Option<string?> _node = new("--node")
    {
        Description = "With --replace: the node that gets the volume",
        HelpName = "node",
    };
    private readonly Option<string?> _name = new("--name")
    {
        Description = "Backup to use, from `swarm backup --list` (default: the newest)",
        HelpName = "name",
    };
    private readonly Option<string?> _origin = new("--origin")
    {
        Description = "Use the newest backup of this cluster or node, if there are several",
        HelpName = "origin",
    };

    public static Command Build(Cli cli)
    {
        var one = new RestoreCommand(cli);
        var command = new Command("restore", "Restore the state of a cluster into a new one, or a volume, from a backup")
        {
            one._arguments.Location,
            one._volume,
            one._as,
            one._replace,
            one._node,
            one._name,
            one._origin,
            one._dryRun,
            one._verify,
            one._arguments.PassphraseFile,
        };
        return one._arguments.WithAction(command, one.RunAsync);
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        if (parsed.GetValue(_node) is not null && !parsed.GetValue(_replace))
        {
            throw new CommandException("--node needs --replace", Cli.UsageError);
        }

        var (opened, single) = _arguments.Open(parsed);
        using var location = opened;
        var volume = parsed.GetValue(_volume);
        var name = single ?? await ChooseAsync(location, parsed, cancellation);
        await using var file = await location.OpenAsync(name, cancellation);
        var passphrase = await _arguments.PassphraseAsync(parsed, isNew: false, cancellation);
        var (info, stream) = await BackupFile.OpenAsync(file, passphrase, cancellation);
        await using var content = stream;
        var description = $"{name} has {(info.Volume is null ? "the state of a cluster" : $"volume {info.Volume}")} from {info.Created:u}";
        var isVolumeMeant = volume is not null || parsed.GetValue(_as) is not null || parsed.GetValue(_replace);
        if (isVolumeMeant && (info.Volume is null || (volume ?? info.Volume) != info.Volume))
        {
            throw new CommandException($"{description}, not {(volume is null ? "a volume" : $"volume {volume}")}");
        }

        await cli.Out.WriteLineAsync(description);
        if (parsed.GetValue(_verify) || (parsed.GetValue(_dryRun) && info.Volume is not null))
        {
            return;
        }

        using var client = cli.Connect(parsed);
        if (info.Volume is null)
        {
            await StateAsync(client, content, parsed.GetValue(_dryRun), cancellation);
            return;
        }

        // A new cluster restores the volumes of a lost one, so this is no error.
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

        var target = parsed.GetValue(_as) ?? info.Volume;
        if (parsed.GetValue(_replace))
        {
            await client.ClusterVolumeAsync(target, cancellation);
            var change = await client.ReplaceVolumeAsync(target, parsed.GetValue(_node) ?? "", content, cancellation);
            await VolumeSwitch.WaitAsync(client, change, cli.Out, cli.Time, cancellation);
            return;
        }

        await VolumeAsync(client, target, info, content, cancellation);
        await WarnIfUnusedAsync(client, target, cancellation);
    }

    private async Task WarnIfUnusedAsync(EngineClient client, string name, CancellationToken cancellation)
    {
        var self = (await client.InfoAsync(cancellation)).Swarm?.NodeID;
        if (await VolumeOrigins.FindAsync(client, name, cli.Error, cancellation) is [{ ID.Length: > 0 } current] && current.NodeID != self)
        {
            await cli.Error.WriteLineAsync(
                $"WARNING: services do not use this copy, but the one on node {current.Node}. "
                    + $"`swarm volume recover {name} --existing --node {self}` switches them to it"
            );
        }
    }

    private async Task<string> ChooseAsync(BackupLocation location, ParseResult parsed, CancellationToken cancellation)
    {
        var (name, volume, origin) = (parsed.GetValue(_name), parsed.GetValue(_volume), parsed.GetValue(_origin));
        var all = (await location.ListAsync(cancellation)).Where(one => name is null ? one.Volume == volume : $"{one}" == name).ToList();
        var found = name is null ? BackupChoice.Candidates(all, origin, owner: null) : all;

        // A verification needs no engine.
        if (found.Count > 1 && volume is not null && !parsed.GetValue(_verify))
        {
            using var client = cli.Connect(parsed);
            found = BackupChoice.Candidates(all, origin, (await VolumeOrigins.OfNodeAsync(client, cancellation)).Owner);
        }

        var wanted = name ?? (volume is null ? "of a cluster" : $"of volume {volume}");
        return found.Select(one => one.Origin).ToList() switch
        {
            [] => throw new CommandException(
                $"{parsed.GetRequiredValue(_arguments.Location)} has no backup {wanted}"
                    + $"{(origin is null ? "" : $" from {origin}")}: see `swarm backup --list`"
            ),
            [_] => $"{found[^1]}",
            var origins => throw new CommandException($"there are backups from {string.Join(" and ", origins)}: choose with --origin"),
        };
    }

    private async Task StateAsync(EngineClient client, Stream content, bool dryRun, CancellationToken cancellation)
    {
        using var state = new MemoryStream();
        await content.CopyToAsync(state, cancellation);
        var result = await client.RestoreStateAsync(state.ToArray(), dryRun, cancellation);
        await cli.Out.WriteLineAsync(
            $"{(dryRun ? "Would restore" : "Restored")} the settings, services: {result.Services}, networks: {result.Networks}, "
                + $"secrets: {result.Secrets}, configs: {result.Configs}"
        );
        foreach (var warning in result.Warnings)
        {
            await cli.Error.WriteLineAsync($"WARNING: {warning}");
        }
    }

    private async Task VolumeAsync(EngineClient client, string name, BackupInfo info, Stream content, CancellationToken cancellation)
    {
        var request = new VolumeCreateRequest { Name = name, Labels = info.Labels };
        var create = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(request, EngineJson.Default.VolumeCreateRequest));
        create.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        var volume = await client.JsonAsync(HttpMethod.Post, "/volumes/create", cancellation, create);
        name = volume.GetProperty("Name").GetString()!;

        // A refusal in the middle of a large request would reach this client only as a broken connection.
        var path = $"/volumes/{Uri.EscapeDataString(name)}/import";
        await client.BytesAsync(HttpMethod.Post, path, cancellation, new ByteArrayContent(new byte[EmptyArchiveSize]));
        await client.BytesAsync(HttpMethod.Post, path, cancellation, new StreamContent(content));
        await cli.Out.WriteLineAsync($"Restored volume {name}");
    }
}
