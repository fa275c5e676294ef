using System.CommandLine;
using System.Globalization;
using Swarm.Chaos;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Stores;
using Swarm.Chaos.Timeline;
using Swarm.Cli.OwnCommands;
using Swarm.Lab;

namespace Swarm.Commands.Chaos;

/// <summary>`swarm chaos ...`: runs fault injection scenarios.</summary>
internal static class ChaosCommands
{
    private const int Violated = 1;

    /// <summary>The verdict is unknown, or the run failed to start.</summary>
    private const int Unknown = 2;

    /// <summary>This machine does not support the scenario's faults.</summary>
    private const int Skipped = 3;

    public static Command Build(CliContext cli) =>
        new("chaos", "Inject faults into an application or a cluster, and judge what happened")
        {
            new TestCommand(cli).Build(),
            new FaultCommand(cli).Build(),
            Run(cli),
            cli.WithoutEngine(MergeCommand.Build(cli)),
            cli.WithoutEngine(Plan(cli)),
            cli.WithoutEngine(SearchCommands.Suggest(cli)),
            SearchCommands.Search(cli),
            cli.WithoutEngine(Client(cli)),
        };

    private static Command Run(CliContext cli)
    {
        var scenario = Scenario();
        var seed = Seed();
        var seeds = new Option<string?>("--seeds")
        {
            Description = "Range of seeds to run in sequence, for example 1..30",
            HelpName = "from..to",
        };
        var flags = new RunFlags(cli);
        return cli.Local(flags.AddAllTo(new Command("run", "Run a scenario") { scenario, seed, seeds }), (parsed, cancellation) =>
            WithVerdictAsync(cli, () =>
                flags
                    .Read(parsed, RepeatCommand.OfRun(parsed.GetRequiredValue(scenario), flags.Repeated(parsed)))
                    .RunAsync(parsed.GetRequiredValue(scenario), Seeds(parsed.GetValue(seeds), parsed.GetValue(seed)), cancellation)
            )
        );
    }

    /// <summary>Returns the exit status for a verdict, or for the reason why there is none.</summary>
    public static async Task<int> WithVerdictAsync(CliContext cli, Func<Task<Verdict>> run)
    {
        try
        {
            return await run() switch
            {
                Verdict.Held => 0,
                Verdict.Violated => Violated,
                _ => Unknown,
            };
        }
        catch (MissingSupportException e)
        {
            await cli.Error.WriteLineAsync("skipped: " + e.Message);
            return Skipped;
        }
        catch (Exception e) when (e is ScenarioException or RunException or LabException)
        {
            await cli.Error.WriteLineAsync(e.Message);
            return Unknown;
        }
    }

    private static Command Plan(CliContext cli)
    {
        var scenario = Scenario();
        var seed = Seed();
        return cli.Local(new Command("plan", "Print the timeline of a seed without running it") { scenario, seed }, async (parsed, _) =>
        {
            try
            {
                var loaded = ScenarioReader.Load(parsed.GetRequiredValue(scenario));
                foreach (var fault in FaultPlan.Draw(loaded, parsed.GetValue(seed) ?? loaded.Seed))
                {
                    await cli.Out.WriteLineAsync(fault.ToString());
                }

                return 0;
            }
            catch (ScenarioException e)
            {
                await cli.Error.WriteLineAsync(e.Message);
                return Unknown;
            }
        });
    }

    private static Command Client(CliContext cli)
    {
        var store = new Argument<string>("STORE") { Description = "One of " + string.Join(", ", ReadyMadeClients.Names) };
        store.AcceptOnlyFromAmong([.. ReadyMadeClients.Names]);
        return cli.Local(new Command("client", "Print a ready-made client, to adapt it to another store") { store }, async (parsed, _) =>
        {
            await cli.Out.WriteAsync(ReadyMadeClients.Source(parsed.GetRequiredValue(store)));
            return 0;
        });
    }

    private static Argument<string> Scenario() =>
        new("SCENARIO") { Description = "Scenario file, such as one that 'swarm chaos suggest' printed" };

    private static Option<long?> Seed() =>
        new("--seed") { Description = "Seed of the timeline and the placement (default: that of the scenario, or 1)", HelpName = "number" };

    private static IReadOnlyList<long> Seeds(string? range, long? seed)
    {
        if (range is null)
        {
            return seed is null ? [] : [seed.Value];
        }

        var parts = range.Split("..");
        if (
            seed is null
            && parts.Length == 2
            && long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var from)
            && long.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var to)
            && from <= to
            && to - from < 10_000
        )
        {
            return [.. Enumerable.Range(0, (int)(to - from) + 1).Select(i => from + i)];
        }

        throw new CommandException("--seeds must be a range such as 1..30 and cannot be combined with --seed", CliContext.UsageError);
    }
}
