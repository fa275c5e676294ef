using Swarm.Chaos.Checkers;
using Swarm.Chaos.Faults;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Timeline;

namespace Swarm.Chaos.Searching;

/// <summary>Varies the faults of a scenario until something breaks, removes those that do not matter, and repeats the rest.</summary>
/// <param name="run">Runs a scenario with a seed.</param>
public sealed class FaultSearch(Func<Scenario, long, Task<RunReport>> run, Action<string> say)
{
    /// <summary>A finding that needs luck gets this many chances in one run.</summary>
    private const int Chances = 4;

    /// <summary>How often the result is run again to see whether its finding comes back.</summary>
    public int Repeats { get; init; }

    /// <summary>The number of variations whose verdict was unknown.</summary>
    public int Undecided { get; private set; }

    /// <summary>Returns the scenario with the fewest faults that break it, or <c>null</c> if none of the runs did.</summary>
    /// <param name="runs">The maximum number of runs, including those that remove faults, but not the repeats.</param>
    public async Task<Found?> SearchAsync(Scenario scenario, int runs)
    {
        for (var seed = 1; seed <= runs; seed++)
        {
            var varied = Variation.Draw(scenario, seed) with { Seed = seed };
            say($"run {seed} of at most {runs}: {Describe(varied.Faults)}");
            var report = await run(varied, seed);
            var reasons = report
                .Findings.Where(f => f.Verdict == report.Verdict && f.Verdict != Verdict.Held)
                .Select(f => $"; {f.Property}: {f.Summary}");
            say($"  {TextReport.Word(report.Verdict)}{string.Concat(reasons)}");
            Undecided += report.Verdict == Verdict.Unknown ? 1 : 0;

            // Verdicts on data come first. An outage beside them must not take their place while faults are removed.
            if (report.Findings.FirstOrDefault(f => f.Verdict == Verdict.Violated)?.Property is { } property)
            {
                var found = new Found(varied with { Faults = AsTheyHappened(varied, report) }, seed, report);
                return await ConfirmAsync(await ShrinkAsync(found, property, runs - seed), property);
            }
        }

        return null;
    }

    /// <summary>Names what each fault hit, and leaves out those that did not happen.</summary>
    private static List<FaultSpec> AsTheyHappened(Scenario varied, RunReport report)
    {
        var happened =
            from planned in FaultPlan.Draw(varied, varied.Seed)
            let seen = report.Faults.FirstOrDefault(fault => fault.Number == planned.Number)
            where seen is { Skipped: false }
            select !planned.Spec.IsAimed ? planned.Spec with { Target = seen.Target ?? planned.Spec.Target } : planned.Spec;
        return happened.ToList() is [_, ..] some ? some : [.. varied.Faults];
    }

    private async Task<Found> ShrinkAsync(Found found, string property, int budget)
    {
        var isFinished = true;
        await Shrinking.ShrinkAsync(
            found.Scenario.Faults,
            async fewer =>
            {
                isFinished = budget-- > 0;
                if (!isFinished)
                {
                    return false;
                }

                var smaller = found.Scenario with { Faults = fewer };
                var report = await run(smaller, found.Seed);
                var isBroken = Violates(report, property);
                say($"  with {Describe(fewer)}: {(isBroken ? "still broken" : "not broken")}");
                found = isBroken ? new Found(smaller, found.Seed, report) : found;
                return isBroken;
            },
            budget + 1
        );
        return found with { IsShrunk = isFinished };
    }

    /// <summary>Aims for nine of ten. If the finding misses that, its faults happen several times in each run.</summary>
    private async Task<Found> ConfirmAsync(Found found, string property)
    {
        var once = await RepeatAsync(found, property, maxMisses: Repeats / 10);
        if (once.IsReliable)
        {
            return once;
        }

        say($"the finding is intermittent, so its faults now happen {Chances} times in each run");
        var scenario = found.Scenario;
        var again = Enumerable
            .Range(0, Chances)
            .SelectMany(round => scenario.Faults.Select(fault => fault with { At = fault.At + (scenario.Duration * round) }));
        return await RepeatAsync(
            found with
            {
                Scenario = scenario with { Faults = [.. again], Duration = scenario.Duration * Chances },
            },
            property,
            Repeats
        );
    }

    private async Task<Found> RepeatAsync(Found found, string property, int maxMisses)
    {
        while (found.Repeats < Repeats && found.Repeats - found.Returns <= maxMisses)
        {
            var report = await run(found.Scenario, found.Seed);
            var isBack = Violates(report, property);
            found = found with
            {
                Repeats = found.Repeats + 1,
                Returns = found.Returns + (isBack ? 1 : 0),
                Report = isBack ? report : found.Report,
            };
            say($"  repeat {found.Repeats} of {Repeats}: {(isBack ? "broken again" : "not broken")}");
        }

        return found;
    }

    private static bool Violates(RunReport report, string property) =>
        report.Findings.Any(f => f.Verdict == Verdict.Violated && f.Property == property);

    private static string Describe(IReadOnlyList<FaultSpec> faults) =>
        string.Join(
            "; ",
            faults
                .CountBy(fault => $"{fault.Kind} {fault.Target}".Trim())
                .Select(same => same.Value == 1 ? same.Key : $"{same.Key} ({same.Value} times)")
        );
}

/// <param name="Report">The report of the last run that broke.</param>
public sealed record Found(Scenario Scenario, long Seed, RunReport Report)
{
    /// <summary>False if the runs were used up while faults were still being removed.</summary>
    public bool IsShrunk { get; init; }

    /// <summary>How often the scenario was run again.</summary>
    public int Repeats { get; init; }

    /// <summary>In how many of those runs the finding came back.</summary>
    public int Returns { get; init; }

    /// <summary>Whether it came back in at least nine of ten.</summary>
    public bool IsReliable => Returns * 10 >= Repeats * 9;
}
