using System.CommandLine;
using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Cli.Backups;
using Swarm.Cli.Output;
using Swarm.Commands.Text;
using Swarm.Engine.Archives;
using Command = System.CommandLine.Command;

namespace Swarm.Commands.Backups;

/// <summary>`swarm backup LOCATION`.</summary>
internal sealed class BackupCommand(Cli cli)
{
    private readonly BackupArguments _arguments = new(cli);
    private readonly Option<bool> _list = new("--list") { Description = "List the backups at the location instead" };
    private readonly Option<bool> _pause = new("--pause") { Description = "Freeze the containers of a volume while it is read" };
    private readonly Option<string[]> _volumes = new("--volume")
    {
        Description = "Back up this volume instead of the cluster's state. A manager finds it on any node (repeatable)",
        HelpName = "name",
    };
    private readonly Option<int?> _keep = new("--keep")
    {
        Description = "Afterwards, delete all but this many backups of this cluster's state, or of the same volume",
        HelpName = "count",
    };

    public static Command Build(Cli cli)
    {
        var one = new BackupCommand(cli);
        var command = new Command("backup", "Save the state of the cluster, or volumes, as encrypted files")
        {
            one._arguments.Location,
            one._volumes,
            one._pause,
            one._keep,
            one._list,
            one._arguments.PassphraseFile,
        };
        return one._arguments.WithAction(command, one.RunAsync);
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var (volumes, keep) = ((parsed.GetValue(_volumes) ?? []).Distinct().ToList(), parsed.GetValue(_keep));
        var (opened, file) = _arguments.Open(parsed);
        using var location = opened;
        var mistake =
            keep < 1 ? "--keep must be at least 1"
            : parsed.GetValue(_pause) && volumes.Count == 0 ? "--pause needs --volume"
            : file is not null && (keep is not null || volumes.Count > 1 || parsed.GetValue(_list))
                ? "--keep, --list and several volumes need a folder, a bucket or a registry: end the name of a new folder with /"
            : null;
        if (mistake is not null)
        {
            throw new CommandException(mistake, Cli.UsageError);
        }

        if (parsed.GetValue(_list))
        {
            await ListAsync(location, cancellation);
            return;
        }

        using var client = cli.Connect(parsed);
        var sources = volumes.Count == 0 ? [await StateAsync(client, cancellation)] : new List<Source>();
        foreach (var volume in volumes)
        {
            sources.Add(await VolumeAsync(client, volume, parsed.GetValue(_pause), cancellation));
        }

        var passphrase = await _arguments.PassphraseAsync(parsed, isNew: true, cancellation);
        await location.CheckAsync(cancellation);
        foreach (var source in sources)
        {
            var name = new BackupName(source.Volume, cli.Time.GetUtcNow(), BackupName.OriginOf(source.Origin));
            var info = new BackupInfo(name.Time, source.Volume, source.Labels, name.Origin);
            var size = await location.StoreAsync(
                file ?? $"{name}",
                output => BackupFile.WriteAsync(output, passphrase, info, source.WriteAsync),
                cancellation
            );
            await cli.Out.WriteLineAsync($"Saved {file ?? $"{name}"} ({HumanSize.Format(size)})");
            foreach (var old in keep is { } count ? name.Surplus(await location.ListAsync(cancellation), count) : [])
            {
                await location.DeleteAsync($"{old}", cancellation);
                await cli.Out.WriteLineAsync($"Deleted {old}");
            }
        }
    }

    private async Task ListAsync(BackupLocation location, CancellationToken cancellation)
    {
        var table = new TextTable("NAME", "CONTENT", "ORIGIN", "CREATED");
        foreach (var one in await location.ListAsync(cancellation))
        {
            table.Add($"{one}", one.Volume is null ? "cluster" : $"volume {one.Volume}", one.Origin, $"{one.Time:u}");
        }

        table.Write(cli.Out);
    }

    private static async Task<Source> StateAsync(EngineClient client, CancellationToken cancellation)
    {
        var cluster = await client.JsonAsync(HttpMethod.Get, "/swarm", cancellation);
        return new Source(null, Units.ShortId(cluster.GetProperty("ID").GetString()!), null, async output =>
            await output.WriteAsync(await client.SaveStateAsync(cancellation), cancellation)
        );
    }

    private async Task<Source> VolumeAsync(EngineClient client, string reference, bool pause, CancellationToken cancellation)
    {
        var own = await VolumeOrigins.OfNodeAsync(client, cancellation);
        var found = await VolumeOrigins.FindAsync(client, reference, cli.Error, cancellation);
        if (found.Count == 0)
        {
            return await LocalVolumeAsync(client, reference, own, pause, cancellation);
        }

        var self = (await client.InfoAsync(cancellation)).Swarm?.NodeID;
        var volume = found.Find(one => one.NodeID == self || found.Count == 1)
            ?? throw new CommandException(
                $"several nodes have such a volume: write {string.Join(" or ", found.Select(one => $"{one.Name}@{one.Node}"))}"
            );
        if (volume.State is "away" or "switching")
        {
            throw new CommandException($"volume {volume.Name} on node {volume.Node} cannot be read now ({volume.Note})");
        }

        // Backups that --keep counts together must be of the same data.
        var followsService = volume.ID.Length > 0 && found.Count == 1 && reference == volume.Name;
        var origin = followsService ? own.OfServiceOn(volume.Node) : VolumeOrigin.OfNode(volume.Node, volume.NodeID, own.Owner);
        if (volume.NodeID == self)
        {
            return await LocalVolumeAsync(client, volume.Name, origin, pause, cancellation);
        }

        var path = $"/swarm/volumes/{Uri.EscapeDataString(volume.Name)}/export?node={volume.NodeID}&pause={(pause ? 1 : 0)}";
        return new Source(volume.Name, $"{origin}", volume.Labels, output => ExportAsync(client, volume.Name, path, output, cancellation));
    }

    private async Task<Source> LocalVolumeAsync(
        EngineClient client,
        string name,
        VolumeOrigin origin,
        bool pause,
        CancellationToken cancellation
    )
    {
        var path = "/volumes/" + Uri.EscapeDataString(name);
        var volume = await client.JsonAsync(HttpMethod.Get, path, cancellation);
        if (!volume.TryGetProperty("Name", out var found) || found.GetString() != name)
        {
            throw new CommandException($"invalid volume name \"{name}\"", Cli.UsageError);
        }

        var labels = volume.GetProperty("Labels") is { ValueKind: JsonValueKind.Object } all
            ? all.EnumerateObject().ToDictionary(label => label.Name, label => label.Value.GetString() ?? "")
            : null;
        return new Source(name, $"{origin}", labels, output =>
            ExportAsync(client, name, $"{path}/export?changes=1&pause={(pause ? 1 : 0)}", output, cancellation)
        );
    }

    private async Task ExportAsync(EngineClient client, string name, string path, Stream output, CancellationToken cancellation)
    {
        using var response = await client.RequestAsync(HttpMethod.Post, path, cancellation);
        await using var archive = await response.Content.ReadAsStreamAsync(cancellation);
        try
        {
            Warn(name, await ChangedFiles.SplitAsync(archive, output, cancellation));
        }
        catch (IOException e) when (e is HttpIOException || e.InnerException is System.Net.Sockets.SocketException)
        {
            throw new IOException($"the engine stopped sending volume {name}, see its log", e);
        }
    }

    private void Warn(string volume, ChangedFiles changed)
    {
        foreach (var file in changed.Names)
        {
            cli.Error.WriteLine($"WARNING: volume {volume}: {file} changed while it was read");
        }

        if (changed.Count > changed.Names.Count)
        {
            cli.Error.WriteLine($"WARNING: volume {volume}: {changed.Count - changed.Names.Count} more files changed while they were read");
        }
    }

    private sealed record Source(string? Volume, string Origin, Dictionary<string, string>? Labels, Func<Stream, Task> WriteAsync);
}
