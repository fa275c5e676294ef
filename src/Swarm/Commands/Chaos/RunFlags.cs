using System.CommandLine;
using System.Globalization;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Yaml;
using Swarm.Cli.OwnCommands;

namespace Swarm.Commands.Chaos;

/// <summary>Options that all commands with chaos runs have.</summary>
internal sealed class RunFlags(CliContext cli)
{
    private readonly Option<string?> _lab = new("--lab")
    {
        Description = "Name of the lab created for the run (default: a new one, or chaos with --keep)",
        HelpName = "name",
    };
    private readonly Option<bool> _keep = new("--keep") { Description = "Keep the lab after the run" };
    private readonly Option<string> _folder = Folder();
    private readonly Option<string?> _binary = new("--binary")
    {
        Description = "Binary that the nodes run (default: this program)",
        HelpName = "path",
    };
    private readonly Option<ReportFormat> _format = Format();

    private readonly Option<string?> _only = new("--only")
    {
        Description = "Numbers of the only faults to apply, such as 4 or 1,4",
        HelpName = "numbers",
    };
    private readonly Option<string?> _watch = new("--watch")
    {
        Description = "Time to watch for late damage after the last recovery",
        HelpName = "duration",
    };
    private readonly Option<string?> _shard = new("--shard")
    {
        Description = "Part of the faults to apply, such as 2/4. 'swarm chaos merge' merges the reports",
        HelpName = "k/n",
    };
    private readonly Option<int?> _jobs = new("--jobs")
    {
        Description = "Number of shards to run side by side, at most one for each CPU (default 1)",
        HelpName = "number",
    };
    private readonly Option<int?> _repeats = new("--repeats")
    {
        Description = "Number of runs, each in a new lab. The report says how often it broke (default 1)",
        HelpName = "number",
    };
    private readonly Option<string[]> _mayExit = new("--may-exit")
    {
        Description = "Services that are meant to crash and restart when another one fails",
        HelpName = "service",
    };
    private readonly Option<bool> _failFast = new("--fail-fast") { Description = "Stop at the first violation by an application" };
    private readonly Option<bool> _offline = Labs.LabLifeCommands.Offline();
    private readonly Option<bool> _internet = Labs.LabLifeCommands.Internet();

    private readonly Option<bool> _live = new("--yes-break-it")
    {
        Description = "Allow a scenario with `running` to break containers of the engines that --host names",
    };
    private readonly Option<int> _atOnce = new("--at-once")
    {
        DefaultValueFactory = _ => 1,
        Description = "Number of containers in use that may be broken at the same time",
        HelpName = "number",
    };

    public static Option<string> Folder() =>
        new("--report")
        {
            DefaultValueFactory = _ => "chaos-reports",
            Description = "Directory for the reports",
            HelpName = "dir",
        };

    public static Option<ReportFormat> Format() =>
        new("--format") { Description = "Format of the printed report: text, markdown, json or junit", HelpName = "format" };

    public static TimeSpan? Duration(ParseResult parsed, Option<string?> option)
    {
        if (parsed.GetValue(option) is not { } text)
        {
            return null;
        }

        return Units.Duration(text) ?? throw Usage($"{option.Name} must be {Units.ADuration}, not '{text}'");
    }

    /// <summary>Adds the options that every kind of run has.</summary>
    public Command AddTo(Command command)
    {
        command.Add(_lab);
        command.Add(_folder);
        command.Add(_binary);
        command.Add(_offline);
        command.Add(_internet);
        return command;
    }

    /// <summary>Adds the options of a single run in a lab.</summary>
    public Command AddSingleTo(Command command)
    {
        command.Add(_keep);
        command.Add(_format);
        command.Add(_only);
        command.Add(_watch);
        command.Add(_shard);
        command.Add(_jobs);
        command.Add(_repeats);
        command.Add(_mayExit);
        command.Add(_failFast);
        return AddTo(command);
    }

    /// <summary>Also adds the options for containers in use.</summary>
    public Command AddAllTo(Command command)
    {
        command.Add(_live);
        command.Add(_atOnce);
        return AddSingleTo(command);
    }

    /// <summary>Returns the flags that a repetition of the run needs, as they were given. A lab that is kept would be in its way.</summary>
    public IEnumerable<string> Repeated(ParseResult parsed, params Option[] more) =>
        more.Concat([_offline, _internet, _mayExit, _failFast, _binary, _folder, _format, _live, _atOnce, cli.Host])
            .Concat(parsed.GetValue(_keep) ? [] : [_lab])
            .SelectMany(
                IEnumerable<string> (option) =>
                {
                    if (option is Option<bool> flag)
                    {
                        return parsed.GetValue(flag) ? [flag.Name] : [];
                    }

                    return (parsed.GetResult(option)?.Tokens ?? []).SelectMany(token => new[] { option.Name, token.Value });
                }
            );

    public ScenarioRuns Read(ParseResult parsed, RepeatCommand? repeat = null) =>
        new(
            cli,
            new RunSettings(
                parsed.GetRequiredValue(_folder),
                parsed.GetValue(_lab),
                parsed.GetValue(_keep),
                parsed.GetValue(_binary),
                parsed.GetValue(_format),
                () => cli.Connect(parsed),
                parsed.GetValue(_live),
                parsed.GetValue(_atOnce),
                parsed.GetValue(cli.Host) ?? []
            )
            {
                Offline = parsed.GetValue(_offline),
                Internet = parsed.GetValue(_internet),
                Choice = Choice(parsed),
                Jobs = Jobs(parsed),
                FailsFast = parsed.GetValue(_failFast),
                MayExit = [.. (parsed.GetValue(_mayExit) ?? []).SelectMany(list => list.Split(','))],
                Repeats = Repeats(parsed),
                Repeat = repeat is null ? null : repeat with { Repeats = parsed.GetValue(_repeats) },
            }
        );

    private static CommandException Usage(string message) => new(message, CliContext.UsageError);

    private FaultChoice Choice(ParseResult parsed)
    {
        var (only, shard) = (parsed.GetValue(_only), parsed.GetValue(_shard));
        return new FaultChoice
        {
            Only = [.. (only?.Split(',') ?? []).Select(Number).Distinct().Order()],
            Shard = shard is null ? null : ShardOf(shard),
            Watch = Duration(parsed, _watch) ?? TimeSpan.Zero,
        };

        int Number(string text)
        {
            if (!int.TryParse(text, CultureInfo.InvariantCulture, out var number))
            {
                throw Usage($"--only must be numbers of faults, such as 4 or 1,4, not '{only}'");
            }

            return number;
        }

        static Shard ShardOf(string text) =>
            Shard.Parse(text) ?? throw Usage($"--shard must be K/N with K from 1 to N, such as 2/4, not '{text}'");
    }

    private int Jobs(ParseResult parsed)
    {
        var jobs = parsed.GetValue(_jobs) ?? 1;
        if (jobs < 1 || jobs > Environment.ProcessorCount)
        {
            throw Usage(
                $"--jobs must be from 1 to {Environment.ProcessorCount}, the number of CPUs: a busy machine makes verdicts unknown"
            );
        }

        var isSingleLab = parsed.GetValue(_shard) is not null || parsed.GetValue(_keep) || parsed.GetValue(_repeats) > 1;
        if (jobs > 1 && isSingleLab)
        {
            throw Usage("--jobs cannot be combined with --shard, --keep or --repeats");
        }

        return jobs;
    }

    private int Repeats(ParseResult parsed)
    {
        var (asked, keeps) = (parsed.GetValue(_repeats), parsed.GetValue(_keep));
        if (asked < 1 || (asked > 1 && keeps))
        {
            throw Usage("--repeats must be at least 1, and exactly 1 with --keep");
        }

        return asked ?? 1;
    }
}
