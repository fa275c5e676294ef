using System.CommandLine;

namespace Swarm.Commands.Chaos;

/// <summary>Options that all commands with chaos runs have.</summary>
internal sealed class RunFlags(Cli cli)
{
    private readonly Option<string> _lab = new("--lab")
    {
        DefaultValueFactory = _ => "chaos",
        Description = "Name of the lab created for the run",
        HelpName = "name",
    };
    private readonly Option<bool> _keep = new("--keep") { Description = "Keep the lab after the run" };
    private readonly Option<string> _folder = new("--report")
    {
        DefaultValueFactory = _ => "chaos-reports",
        Description = "Directory for the reports",
        HelpName = "dir",
    };
    private readonly Option<string?> _binary = new("--binary")
    {
        Description = "Binary that the nodes run (default: this program)",
        HelpName = "path",
    };
    private readonly Option<ReportFormat> _format = new("--format")
    {
        Description = "Format of the printed report: text, markdown, json or junit",
        HelpName = "format",
    };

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

    /// <summary>Adds the options of a single run.</summary>
    public Command AddAllTo(Command command)
    {
        command.Add(_keep);
        command.Add(_format);
        command.Add(_live);
        command.Add(_atOnce);
        return AddTo(command);
    }

    public ScenarioRuns Read(ParseResult parsed) =>
        new(
            cli,
            new RunSettings(
                parsed.GetRequiredValue(_folder),
                parsed.GetRequiredValue(_lab),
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
            }
        );
}
