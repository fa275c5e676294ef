using System.CommandLine;
using Swarm.Cli.Backups;
using Swarm.Cli.Output;
using Swarm.Images;
using Command = System.CommandLine.Command;

namespace Swarm.Cli.OwnCommands.Backups;

/// <summary>`swarm backup LOCATION`.</summary>
public sealed class BackupCommand(CliContext cli)
{
    private readonly BackupArguments _arguments = new(cli);
    private readonly Option<bool> _list = new("--list") { Description = "List the backups at the location instead" };
    private readonly Option<string?> _format = TextTable.FormatOption("With --list: table, table TEMPLATE, json or TEMPLATE");
    private readonly Option<bool> _pause = new("--pause")
    {
        Description = "Save data as it is at one moment, for which its containers freeze (default)",
    };
    private readonly Option<bool> _noPause = new("--no-pause") { Description = "Freeze nothing. Files may then be of different moments" };
    private readonly Option<bool> _all = new("--all")
    {
        Description = "Save a set: the state, and everything that `swarm node data` lists",
    };
    private readonly Option<string[]> _excluded = new("--exclude")
    {
        Description = "With --all: leave out this volume or path, on all nodes or as NAME@NODE (repeatable)",
        HelpName = "name",
    };
    private readonly Option<string?> _pauseLimit = new("--pause-limit")
    {
        Description = "Thaw the containers and fail after this time (default 1h)",
        HelpName = "duration",
    };
    private readonly Option<string[]> _volumes = new("--volume")
    {
        Description = "Back up this volume or path instead of the state. A manager finds it on any node (repeatable)",
        HelpName = "name",
    };
    private readonly Option<int?> _keep = new("--keep")
    {
        Description = "Afterwards, delete all but this many sets, states or backups of the same volume",
        HelpName = "count",
    };

    public static Command Build(CliContext cli)
    {
        var one = new BackupCommand(cli);
        var command = new Command("backup", "Save the state of the cluster, or volumes, as encrypted files")
        {
            one._arguments.Location,
            one._all,
            one._excluded,
            one._volumes,
            one._pause,
            one._noPause,
            one._pauseLimit,
            one._keep,
            one._list,
            one._format,
            one._arguments.PassphraseFile,
        };
        return one._arguments.WithAction(command, one.RunAsync);
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var (opened, file) = _arguments.Open(parsed);
        using var location = opened;
        if (MistakeIn(parsed, isFile: file is not null) is { } mistake)
        {
            throw new CommandException(mistake, CliContext.UsageError);
        }

        if (parsed.GetValue(_list))
        {
            await ListAsync(location, parsed.GetValue(_format), cancellation);
            return;
        }

        using var client = cli.Connect(parsed);
        var (isAll, references) = (parsed.GetValue(_all), parsed.GetValue(_volumes) ?? []);
        var sources = await new VolumeSources(client, cli.Error).FindAsync(references, cancellation);
        string? cluster = null;
        if (sources.Count == 0)
        {
            cluster = Units.ShortId((await client.JsonAsync(HttpMethod.Get, "/swarm", cancellation)).GetProperty("ID").GetString()!);
        }

        var passphrase = await _arguments.PassphraseAsync(parsed, isNew: true, cancellation);
        await location.CheckAsync(cancellation);
        var writer = new BackupWriter(
            location,
            passphrase,
            file is null ? null : Path.GetFullPath(parsed.GetRequiredValue(_arguments.Location))
        );
        var groups = new GroupBackup(cli, client, writer) { Pause = !parsed.GetValue(_noPause), PauseLimit = PauseLimitOf(parsed) };
        var run = new BackupRun(cli, client, location, passphrase, writer) { Groups = groups, Keep = parsed.GetValue(_keep) };
        if (cluster is null)
        {
            await run.SaveVolumesAsync(references, sources, cancellation);
        }
        else if (isAll)
        {
            await run.SaveSetAsync(cluster, parsed.GetValue(_excluded) ?? [], cancellation);
        }
        else
        {
            await run.SaveStateAsync(cluster, cancellation);
        }
    }

    private string? MistakeIn(ParseResult parsed, bool isFile)
    {
        var (volumes, keep, isAll) = (parsed.GetValue(_volumes)?.Distinct().Count() ?? 0, parsed.GetValue(_keep), parsed.GetValue(_all));
        var (pause, noPause, hasLimit) = (parsed.GetValue(_pause), parsed.GetValue(_noPause), parsed.GetValue(_pauseLimit) is not null);

        // Such a word is more likely meant as a subcommand, or as the name of a volume.
        var word = parsed.GetRequiredValue(_arguments.Location);
        var isNewWord = isFile && word.IndexOfAny(['/', '.']) < 0 && !File.Exists(word);
        return volumes switch
        {
            _ when keep < 1 => "--keep must be at least 1",
            _ when parsed.GetValue(_format) is not null && !parsed.GetValue(_list) => "--format needs --list",
            > 0 when isAll => "--all and --volume exclude each other",
            _ when parsed.GetValue(_excluded) is [_, ..] && !isAll => "--exclude needs --all",
            0 when (pause || noPause || hasLimit) && !isAll => "--pause, --no-pause and --pause-limit need --volume or --all",
            _ when noPause && (pause || hasLimit) => "--no-pause excludes --pause and --pause-limit",
            _ when hasLimit && PauseLimitOf(parsed) is null => "--pause-limit must be a duration of at least 1s, such as 90s or 5m",
            _ when isFile && (keep is not null || volumes > 1 || isAll || parsed.GetValue(_list)) =>
                "--keep, --list and several volumes need a folder, a bucket or a registry: end the name of a new folder with /",
            _ when isNewWord => $"backup has no subcommands: write ./{word} for a file of that name, or LOCATION --list to list backups",
            _ => null,
        };
    }

    private TimeSpan? PauseLimitOf(ParseResult parsed) =>
        GoDuration.ParseOrNull(parsed.GetValue(_pauseLimit) ?? "") / 1_000_000_000 is > 0 and var seconds
            ? TimeSpan.FromSeconds(seconds)
            : null;

    private async Task ListAsync(BackupLocation location, string? format, CancellationToken cancellation)
    {
        var table = new TextTable("NAME", "CONTENT", "ORIGIN", "CREATED");
        foreach (var one in (await location.ListAsync(cancellation)).Where(name => name.Blob is null))
        {
            // A name has only an abbreviation of its path, which must not look like the path itself.
            var content = one.Volume switch
            {
                null => "cluster",
                ['/', .. var abbreviation] => $"path {abbreviation}",
                var volume => BackupInfo.SubjectOf(volume),
            };
            table.Add($"{one}", content, one.Origin, $"{one.Time:u}");
        }

        table.Write(cli.Out, format);
    }
}
