using System.CommandLine;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Searching;
using Swarm.Cli.OwnCommands;
using Swarm.Compose.Conversion;
using Swarm.Compose.Tree;
using Swarm.Lab;
using Swarm.Lab.Images;
using Swarm.Lab.Processes;
using Swarm.Linux;

namespace Swarm.Commands.Chaos;

/// <summary>`swarm chaos suggest` and `swarm chaos search`: find scenarios for an application.</summary>
internal static class SearchCommands
{
    private const int DefaultRuns = 20;
    private const int DefaultRepeats = 10;

    public static Argument<string[]> ComposeFiles() =>
        new("COMPOSE-FILE") { Description = "Compose files of the application", Arity = ArgumentArity.OneOrMore };

    public static Option<string[]> UpdateTo() =>
        new("--update-to")
        {
            Description = "Compose file of a second version to roll out and back. Further ones override it",
            HelpName = "file",
        };

    public static Command Suggest(CliContext cli)
    {
        var (files, updateTo) = (ComposeFiles(), UpdateTo());
        return cli.Local(
            new Command("suggest", "Print the scenario worth trying first for a compose file") { files, updateTo },
            async (parsed, cancellation) =>
            {
                var (project, options) = await ExamineAsync(
                    cli,
                    parsed,
                    parsed.GetRequiredValue(files),
                    "survives",
                    updateTo,
                    cancellation
                );
                await cli.Out.WriteAsync(Suggestion.Write(project, options));
                return 0;
            }
        );
    }

    /// <summary>Collects what a suggestion needs.</summary>
    /// <param name="suffix">Follows the project's folder in the name of the scenario.</param>
    public static async Task<(ComposeProject Project, SuggestionOptions Options)> ExamineAsync(
        CliContext cli,
        ParseResult parsed,
        string[] paths,
        string suffix,
        Option<string[]> updateTo,
        CancellationToken cancellation
    )
    {
        var folder = Path.GetFileName(Path.GetDirectoryName(Path.GetFullPath(paths[0])));
        var project = StackReader.Merge([.. paths.Select(Path.GetFullPath)]);
        var next = parsed.GetValue(updateTo) ?? [];
        if (next.Length > 0)
        {
            StackConversion.ConvertWithBuilds(StackReader.Merge([.. next.Select(Path.GetFullPath)])); // reports its mistakes
        }

        var engines = new MachineEngines(LabHost.Default(cli.Time), () => cli.Connect(parsed));
        var images = await ImageFacts.FindAsync(StackConversion.ConvertWithBuilds(project), engines, cli.Error.WriteLine, cancellation);
        var isRoot = Environment.IsPrivilegedProcess && UserSession.Current is null;
        return (
            project,
            new SuggestionOptions($"{(string.IsNullOrEmpty(folder) ? "app" : folder)}-{suffix}", paths, images, isRoot) { UpdateTo = next }
        );
    }

    public static Command Search(CliContext cli)
    {
        var file = new Argument<string>("SCENARIO") { Description = "Scenario with a stack" };
        var runs = new Option<int>("--runs")
        {
            DefaultValueFactory = _ => DefaultRuns,
            Description = "Maximum number of runs that vary and remove faults",
            HelpName = "number",
        };
        var repeats = new Option<int>("--repeats")
        {
            DefaultValueFactory = _ => DefaultRepeats,
            Description = "Number of further runs that show whether a finding comes back",
            HelpName = "number",
        };
        var atOnce = new Option<int?>("--at-once")
        {
            Description = "Number of faults that may overlap (default: that of the scenario, or 1)",
            HelpName = "number",
        };
        var flags = new RunFlags(cli);
        return cli.Local(
            flags.AddTo(
                new Command("search", "Vary the faults until something breaks, and find the fewest that do") { file, runs, repeats, atOnce }
            ),
            (parsed, cancellation) =>
                ChaosCommands.WithVerdictAsync(cli, () =>
                    SearchAsync(
                        cli,
                        flags.Read(parsed),
                        parsed.GetRequiredValue(file),
                        (parsed.GetValue(runs), parsed.GetValue(repeats), parsed.GetValue(atOnce)),
                        cancellation
                    )
                )
        );
    }

    private static async Task<Verdict> SearchAsync(
        CliContext cli,
        ScenarioRuns runner,
        string path,
        (int Runs, int Repeats, int? AtOnce) limits,
        CancellationToken cancellation
    )
    {
        var scenario = ScenarioReader.Load(path);
        await runner.PrepareAsync(scenario, cancellation);
        if (scenario.Stack is null)
        {
            throw new ScenarioException($"{path}: only scenarios with a 'stack' can be varied");
        }

        if (limits is { Runs: < 1 } or { Repeats: < 0 } or { AtOnce: < 1 })
        {
            throw new CommandException("--runs and --at-once must be at least 1, and --repeats at least 0", CliContext.UsageError);
        }

        var name = scenario.Name + "-found";
        var result = Path.Combine(Path.GetDirectoryName(path)!, name + ".yaml");
        var search = new FaultSearch(
            (varied, seed) => runner.RunOnceAsync(varied, result, seed, static _ => { }, cancellation),
            cli.Out.WriteLine
        )
        {
            Repeats = limits.Repeats,
        };
        if (
            await search.SearchAsync(scenario with { Name = name, AtOnce = limits.AtOnce ?? scenario.AtOnce }, limits.Runs) is not { } found
        )
        {
            var rest = search.Undecided == 0 ? "" : $", but the verdict of {search.Undecided} is unknown";
            await cli.Out.WriteLineAsync($"nothing broke in {limits.Runs} runs{rest}");
            return search.Undecided == 0 ? Verdict.Held : Verdict.Unknown;
        }

        using (var text = new StringReader(TextFile.Read(path)))
        {
            await File.WriteAllTextAsync(result, FaultWriter.Replace(text, found.Scenario), cancellation);
        }

        TextReport.Write(found.Report, cli.Out);
        await cli.Out.WriteLineAsync($"report: {runner.Restore(found.Report)}");
        if (found.Repeats > 0)
        {
            var warning = found.IsReliable ? "" : ", so one run that holds does not prove a repair";
            await cli.Out.WriteLineAsync($"the finding came back in {found.Returns} of {found.Repeats} repeats{warning}");
        }

        var claim = found.IsShrunk
            ? "the fewest faults that break it"
            : "shrinking is not finished (raise --runs), so fewer faults may break it";
        await cli.Out.WriteLineAsync($"{claim}: {result}");
        return Verdict.Violated;
    }
}
