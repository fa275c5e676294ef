using Swarm.Chaos.Checkers;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;

namespace Swarm.Chaos.Running;

/// <summary>
/// Finds out whether one fault alone causes a violation, by trying it in a new lab. Until then, the report's repeat line has all faults
/// up to the violation, which the run itself has shown to suffice.
/// </summary>
/// <param name="run">Runs the scenario with a choice of its faults.</param>
public sealed class RepeatCheck(RunReport report, Func<FaultChoice, Task<RunReport>> run, Action<string> say)
{
    /// <summary>The fault that is blamed, and those before it whose damage may have shown late.</summary>
    private const int MaxSuspects = 3;

    /// <summary>Damage does not take exactly the same time twice.</summary>
    private const double Margin = 1.5;

    public static bool IsNeeded(RunReport report) =>
        report is { Verdict: Verdict.Violated, FirstDamaged: { Command: not null } damaged }
        && report.Faults.Any(fault => damaged.Has(fault) && fault.HadEffect)
        && Happened(report, damaged.Damage!).Except(damaged.Faults).Any();

    /// <summary>Returns the report with the shortest repeat line that has broken the application.</summary>
    public async Task<RunReport> NarrowAsync()
    {
        var blamed = report.FirstDamaged!;
        var suspects = report
            .Cycles.Where(cycle =>
                cycle.Period.From <= blamed.Period.From && report.Faults.Any(fault => cycle.Has(fault) && fault.HadEffect)
            )
            .Reverse()
            .DistinctBy(cycle => cycle.Faults[0])
            .Take(MaxSuspects)
            .ToList();
        var tries = new List<string>();
        foreach (var suspect in suspects)
        {
            var late = blamed.Damage!.Noticed - suspect.Period.To;
            var watch = late > TimeSpan.Zero ? TimeSpan.FromSeconds(Math.Ceiling(late.TotalSeconds * Margin)) : TimeSpan.Zero;
            say($"checking whether {suspect.Title} alone breaks it again");
            var alone = await run(new FaultChoice { Only = suspect.Faults, Watch = watch });
            if (
                alone is { Verdict: Verdict.Violated, FirstDamaged: { } again, Headline: { } headline }
                && Shows(alone, blamed.Damage.Cause)
            )
            {
                return ReferenceEquals(suspect, blamed) ? Confirmed(blamed, alone.Command) : Moved(blamed, suspect, again, headline);
            }

            var outcome = alone.Verdict == Verdict.Violated ? "broke something else" : $"gave the verdict {TextReport.Word(alone.Verdict)}";
            tries.Add($"fault {suspect.Numbers} {outcome}");
        }

        return Noting(report, $"Alone in a new lab, {string.Join(", and ", tries)}. The damage may need luck, or several faults.");
    }

    /// <summary>Returns the numbers of the faults that have begun before some damage was judged.</summary>
    internal static List<int> Happened(RunReport report, Damage damage) =>
        [.. report.Cycles.Where(cycle => cycle.Period.From < damage.Judged).SelectMany(cycle => cycle.Faults).Distinct()];

    /// <summary>The properties of a team's tests contain the name of a fault.</summary>
    private static bool Shows(RunReport report, Finding cause) =>
        report.Findings.Any(one =>
        {
            var areBothOfTests = one.QuotesOutput && cause.QuotesOutput;
            var isSameProperty = one.Property == cause.Property || areBothOfTests;
            return one.Verdict == Verdict.Violated && isSameProperty;
        });

    private static RunReport Noting(RunReport report, string line) =>
        report with
        {
            Headline = report.Headline! with { Lines = [.. report.Headline.Lines, line] },
        };

    private RunReport Confirmed(CycleResult blamed, string command) =>
        Noting(
            report with
            {
                Cycles = [.. report.Cycles.Select(cycle => ReferenceEquals(cycle, blamed) ? cycle with { Command = command } : cycle)],
                Headline = report.Headline! with { Repeat = command },
            },
            $"In a new lab, fault {blamed.Numbers} alone broke it again."
        );

    private RunReport Moved(CycleResult blamed, CycleResult culprit, CycleResult again, Headline headline) =>
        Noting(
            report with
            {
                Cycles =
                [
                    .. report
                        .Cycles.Select(cycle => ReferenceEquals(cycle, culprit) ? again : cycle)
                        .Select(cycle => ReferenceEquals(cycle, blamed) ? cycle.Overshadowed(culprit) : cycle),
                ],
                Headline = headline,
            },
            $"This is from a new lab with only that fault. In the whole run, the damage showed after fault {blamed.Numbers}."
        );
}
