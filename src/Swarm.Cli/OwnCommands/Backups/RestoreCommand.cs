using System.CommandLine;
using Swarm.Cli.Backups;
using Command = System.CommandLine.Command;

namespace Swarm.Cli.OwnCommands.Backups;

/// <summary>`swarm restore LOCATION`.</summary>
public sealed class RestoreCommand(CliContext cli)
{
    private readonly BackupArguments _arguments = new(cli);
    private readonly Option<bool> _verify = new("--verify") { Description = "Only check that the backup is complete and can be decrypted" };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only show what a restore of the cluster's state would do" };
    private readonly Option<string?> _as = new("--as") { Description = "Restore the volume or path under another name", HelpName = "name" };
    private readonly Option<bool> _all = new("--all") { Description = "Restore the set that `swarm backup --all` has saved" };
    private readonly Option<string[]> _volumes = new("--volume")
    {
        Description = "Restore this volume or path instead of the cluster's state (repeatable)",
        HelpName = "name",
    };
    private readonly Option<bool> _replace = new("--replace")
    {
        Description = "Make the backup the data of a service's volume, and set its present data aside",
    };
    private readonly Option<string?> _node = new("--node")
    {
        Description = "The node that gets the data. With --all: the data of hosts that this cluster lacks",
        HelpName = "node",
    };
    private readonly Option<bool> _alone = new("--alone")
    {
        Description = "Restore only what is named, although other data of its task is then of another moment",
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

    public static Command Build(CliContext cli)
    {
        var one = new RestoreCommand(cli);
        var command = new Command("restore", "Restore the state of a cluster into a new one, or a volume, from a backup")
        {
            one._arguments.Location,
            one._all,
            one._volumes,
            one._as,
            one._replace,
            one._alone,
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
        var volumes = (parsed.GetValue(_volumes) ?? []).Distinct().ToList();
        var isVolumeMeant = volumes.Count > 0 || parsed.GetValue(_as) is not null || parsed.GetValue(_replace);
        var (opened, single) = _arguments.Open(parsed);
        using var location = opened;
        var mistake = volumes.Count switch
        {
            _ when parsed.GetValue(_all) && (isVolumeMeant || parsed.GetValue(_alone)) =>
                "--all excludes --volume, --as, --alone and --replace",
            > 1 when parsed.GetValue(_as) is not null => "--as needs a single --volume",
            _ => null,
        };
        if (mistake is not null)
        {
            throw new CommandException(mistake, CliContext.UsageError);
        }

        using var backups = new OpenBackups(location, new(() => _arguments.PassphraseAsync(parsed, isNew: false, cancellation)));
        List<OpenBackup> chosen = [];
        foreach (var volume in volumes.DefaultIfEmpty())
        {
            // The first backup of a freeze decides on the others.
            if (CompanionsOf(chosen).FirstOrDefault(other => other.Has(volume)) is { } companion)
            {
                chosen.Add(await backups.OpenMemberAsync($"{companion}", cancellation));
                await cli.Out.WriteLineAsync(chosen[^1].Description);
                continue;
            }

            var backup = await backups.OpenAsync(single ?? await ChooseAsync(location, volume, parsed, cancellation), cancellation);
            if (parsed.GetValue(_all) && single is null && parsed.GetValue(_name) is null)
            {
                backup = await NewestSetAsync(backup, backups, cancellation);
            }

            if (
                isVolumeMeant
                && (backup.Info.Volume is null || (volume ?? backup.Info.Volume).TrimEnd('/') != backup.Info.Volume.TrimEnd('/'))
            )
            {
                throw new CommandException($"{backup.Description}, not {(volume is null ? "a volume" : BackupInfo.SubjectOf(volume))}");
            }

            await cli.Out.WriteLineAsync(backup.Description);
            chosen.Add(backup);
        }

        if (parsed.GetValue(_all))
        {
            using var client = parsed.GetValue(_verify) ? null : cli.Connect(parsed);
            await new StateRestore(cli, client, parsed.GetValue(_dryRun)).RestoreSetAsync(
                chosen[0],
                backups,
                parsed.GetValue(_node),
                cancellation
            );
        }
        else if (!parsed.GetValue(_verify))
        {
            await RestoreAsync(chosen, parsed, cancellation);
        }
    }

    private static IEnumerable<BackupName> CompanionsOf(List<OpenBackup> backups) =>
        backups.SelectMany(backup => backup.Info.Companions ?? []).Distinct().Select(BackupName.TryParse).OfType<BackupName>();

    private async Task RestoreAsync(List<OpenBackup> chosen, ParseResult parsed, CancellationToken cancellation)
    {
        using var client = cli.Connect(parsed);
        if (chosen is [{ Info.Volume: null } state])
        {
            if (parsed.GetValue(_node) is not null || parsed.GetValue(_alone))
            {
                throw new CommandException($"{state.Description}, to which --node and --alone do not apply", CliContext.UsageError);
            }

            await new StateRestore(cli, client, parsed.GetValue(_dryRun)).RestoreAsync(state, cancellation);
            return;
        }

        var restore = new NamedRestore(cli, client)
        {
            As = parsed.GetValue(_as),
            Node = parsed.GetValue(_node),
            Replaces = parsed.GetValue(_replace),
        };
        if (!parsed.GetValue(_alone))
        {
            await restore.RequireWholeTasksAsync(chosen, cancellation);
        }

        if (!parsed.GetValue(_dryRun))
        {
            await restore.RunAsync(chosen, cancellation);
        }
    }

    /// <summary>Goes back from the newest state of a cluster, past those that were saved alone.</summary>
    private async Task<OpenBackup> NewestSetAsync(OpenBackup state, OpenBackups backups, CancellationToken cancellation)
    {
        foreach (var earlier in BackupName.TryParse(state.Name)!.Surplus(await backups.Location.ListAsync(cancellation), keep: 1))
        {
            if (state.Info.Volumes is not null)
            {
                break;
            }

            await cli.Error.WriteLineAsync($"WARNING: the later state {state.Name} is not used, because it was not made with --all");
            backups.Dispose();
            state = await backups.OpenAsync($"{earlier}", cancellation);
        }

        return state;
    }

    private async Task<string> ChooseAsync(BackupLocation location, string? volume, ParseResult parsed, CancellationToken cancellation)
    {
        var (name, origin) = (parsed.GetValue(_name), parsed.GetValue(_origin));
        var all = (await location.ListAsync(cancellation))
            .Where(one => one.Blob is null)
            .Where(one => name is null ? one.Has(volume) : $"{one}" == name)
            .ToList();
        var found = name is null ? BackupChoice.Candidates(all, origin, owner: null) : all;

        // A verification needs no engine.
        if (found.Count > 1 && volume is not null && !parsed.GetValue(_verify))
        {
            using var client = cli.Connect(parsed);
            found = BackupChoice.Candidates(all, origin, (await VolumeOrigins.OfNodeAsync(client, cancellation)).Owner);
        }

        var wanted = name ?? (volume is null ? "of a cluster" : $"of {BackupInfo.SubjectOf(volume)}");
        return found.ConvertAll(Describe) switch
        {
            [] => throw new CommandException(
                $"{parsed.GetRequiredValue(_arguments.Location)} has no backup {wanted}"
                    + $"{(origin is null ? "" : $" from {origin}")}: see `swarm backup --list`"
            ),
            [_] => $"{found[^1]}",
            var origins => throw new CommandException($"there are backups from {string.Join(" and ", origins)}: choose with --origin"),
        };

        // A diverged copy may have been saved later than the service's data.
        static string Describe(BackupName one) =>
            $"{one.Origin} ({(one.Source?.IsOfService == true ? "a service's data, " : "")}until {one.Time:u})";
    }
}
