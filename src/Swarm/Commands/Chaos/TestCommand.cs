using System.CommandLine;
using Swarm.Api.Client;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Searching;
using Swarm.Chaos.Stores;
using Swarm.Cli.OwnCommands;
using Swarm.Compose;

namespace Swarm.Commands.Chaos;

/// <summary>`swarm chaos test`: runs the suggested scenario, with a team's own tests as one more check.</summary>
internal sealed class TestCommand(CliContext cli)
{
    /// <summary>The tasks run and the probes have recovered by then. Tests that passed even later would not make the run hold.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private readonly Argument<string[]> _files = SearchCommands.ComposeFiles();
    private readonly Option<string[]> _updateTo = SearchCommands.UpdateTo();
    private readonly Option<long?> _seed = new("--seed")
    {
        Description = "Seed of the targets and the placement (default 1)",
        HelpName = "number",
    };
    private readonly Option<bool> _during = new("--during") { Description = "Demand that the tests also pass during each fault" };
    private readonly Option<string?> _grace = new("--grace")
    {
        Description = "Time for which the tests may still fail after a recovery",
        HelpName = "duration",
    };
    private readonly Option<string?> _converge = new("--converge")
    {
        Description = "Time that a recovery may take (default: 40s plus the restart delay and the first health check)",
        HelpName = "duration",
    };
    private readonly Option<string?> _steady = new("--steady")
    {
        Description = "Minimum length of the baseline, and of the period that proves a recovery (default 1s)",
        HelpName = "duration",
    };
    private readonly Option<string[]> _images = new("--images")
    {
        Description = "Archive of 'swarm save' with images of the stack",
        HelpName = "file",
    };
    private readonly RunFlags _flags = new(cli);

    public Command Build()
    {
        var tests = new TrailingCommand(
            _files,
            "Command that runs the tests on this machine, against the stack's published ports or names",
            isRequired: true
        );
        var command = new Command("test", "Run your own tests before, during and after each suggested fault")
        {
            _files,
            tests.Argument,
            _seed,
            _during,
            _grace,
            _converge,
            _steady,
            _updateTo,
            _images,
        };
        return cli.Local(_flags.AddSingleTo(command), (parsed, cancellation) =>
            ChaosCommands.WithVerdictAsync(cli, () => RunAsync(parsed, tests, cancellation))
        );
    }

    private async Task<Verdict> RunAsync(ParseResult parsed, TrailingCommand trailing, CancellationToken cancellation)
    {
        var (files, command) = trailing.Read(parsed);
        var tests = new TestSpec(
            CommandSpec.Parse(command, null, Environment.CurrentDirectory),
            parsed.GetValue(_during),
            RunFlags.Duration(parsed, _grace)
        )
        {
            Patience = RunFlags.Duration(parsed, _converge) ?? Patience,
        };
        var scenario = await SuggestAsync(parsed, files, cancellation);
        var converge = RunFlags.Duration(parsed, _converge) ?? scenario.Converge;
        scenario = scenario with
        {
            Story = $"{tests.Command} must pass while {scenario.Stack!.File} goes through {Plural.Of(scenario.Faults.Count, "fault")}.",
            Seed = parsed.GetValue(_seed) ?? scenario.Seed,
            Converge = converge,
            Steady = RunFlags.Duration(parsed, _steady) is { Ticks: > 0 } steady ? steady : scenario.Steady,
            FailsFast = false,
            Stack = scenario.Stack with
            {
                Tests = tests,
                IsGuessed = true,
                Stores = [.. scenario.Stack.Stores.Where(ReadyMadeClients.IsSupported)],
                Start = scenario.Stack.Start + converge,
                Images = [.. (parsed.GetValue(_images) ?? []).Select(Path.GetFullPath)],
            },
        };
        var flags = _flags.Repeated(parsed, _during, _grace, _converge, _steady, _updateTo, _images);
        var runs = _flags.Read(parsed, new RepeatCommand(["test", .. files], [.. flags, "--", .. command]));
        return await runs.RunAsync(scenario, files[0], [], cancellation);
    }

    private async Task<Scenario> SuggestAsync(ParseResult parsed, string[] files, CancellationToken cancellation)
    {
        try
        {
            var (project, options) = await SearchCommands.ExamineAsync(cli, parsed, files, "tests", _updateTo, cancellation);
            using var text = new StringReader(Suggestion.Write(project, options));
            return ScenarioReader.Read("the suggested scenario", text);
        }
        catch (Exception e) when (e is ComposeException or IOException)
        {
            throw new ScenarioException(e.Message, e); // status 1 would mean a violation
        }
    }
}
