using System.CommandLine;
using Swarm.Chaos;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Searching;
using Swarm.Engine.Configuration;

namespace Swarm.Commands.Chaos;

/// <summary>`swarm chaos suggest` and `swarm chaos search`: find scenarios for an application.</summary>
internal static class SearchCommands
{
    private const int DefaultRuns = 20;

    public static Command Suggest(Cli cli)
    {
        var file = new Argument<string>("COMPOSE-FILE") { Description = "Compose file of the application" };
        return cli.Local(new Command("suggest", "Print the scenario worth trying first for a compose file") { file }, async (parsed, _) =>
        {
            var path = parsed.GetRequiredValue(file);
            var folder = Path.GetFileName(Path.GetDirectoryName(Path.GetFullPath(path)));
            var name = string.IsNullOrEmpty(folder) ? "app" : folder;
            await cli.Out.WriteAsync(Suggestion.Write(StackReader.Compose(Path.GetFullPath(path)), path, name + "-survives"));
            return 0;
        });
    }

    public static Command Search(Cli cli)
    {
        var file = new Argument<string>("SCENARIO") { Description = "Scenario with a stack" };
        var runs = new Option<int>("--runs")
        {
            DefaultValueFactory = _ => DefaultRuns,
            Description = "Maximum number of runs",
            HelpName = "number",
        };
        var flags = new RunFlags(cli);
        return cli.Local(
            flags.AddTo(new Command("search", "Vary the faults until something breaks, and find the fewest that do") { file, runs }),
            (parsed, cancellation) =>
                ChaosCommands.WithVerdictAsync(cli, () =>
                    SearchAsync(cli, flags.Read(parsed), parsed.GetRequiredValue(file), parsed.GetValue(runs), cancellation)
                )
        );
    }

    private static async Task<Verdict> SearchAsync(Cli cli, ScenarioRuns runner, string path, int runs, CancellationToken cancellation)
    {
        var scenario = ScenarioReader.Load(path);
        await runner.PrepareAsync(scenario, cancellation);
        if (scenario.Stack is null)
        {
            throw new ScenarioException($"{path}: only scenarios with a 'stack' can be varied");
        }

        if (runs < 1)
        {
            throw new CommandException("--runs must be at least 1", Cli.UsageError);
        }

        var name = scenario.Name + "-found";
        var result = Path.Combine(Path.GetDirectoryName(path)!, name + ".yaml");
        var search = new FaultSearch(
            (varied, seed) => runner.RunOnceAsync(varied with { Name = name }, result, seed, static _ => { }, cancellation),
            cli.Out.WriteLine
        );
        if (await search.SearchAsync(scenario, runs) is not { } found)
        {
            await cli.Out.WriteLineAsync($"nothing broke in {runs} runs");
            return Verdict.Held;
        }

        using (var text = new StringReader(TextFile.Read(path)))
        {
            await File.WriteAllTextAsync(result, FaultWriter.Replace(text, name, found.Scenario.Faults), cancellation);
        }

        TextReport.Write(found.Report, cli.Out);
        await cli.Out.WriteLineAsync($"the fewest faults that break it: {result}");
        return Verdict.Violated;
    }
}
