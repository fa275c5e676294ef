using System.Globalization;
using Swarm.Api.Client;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;

namespace Swarm.Chaos.Checkers;

/// <summary>Checks that a probe of the application stayed within its limits.</summary>
/// <param name="index">The position of the probe in the evidence.</param>
internal sealed class ProbeAnswered(int index) : IChecker
{
    private const int MaxDigits = 6;

    public Finding Check(Evidence evidence)
    {
        var stack = evidence.Stack!;
        var probe = stack.Probes[index];
        var (spec, all) = (probe.Spec, ProbeFigures.Of(probe, stack.End));
        if (all.Asked == 0)
        {
            return Finding.Unknown(spec.Name, "no request was sent");
        }

        var forced = new ForcedErrors(spec, stack, evidence.Faults);
        var samples = probe.Samples.Where(sample => !spec.ExcusesForced || !forced.Excuses(sample)).ToList();
        var counted = ProbeFigures.Of(probe with { Samples = samples }, stack.End);
        var (worst, service) = (all.Longest, stack.ServiceOf(spec));
        var cause = worst is null ? null : OutageCause.Find(worst, evidence.Faults, service);
        var exceeded = Exceeded(spec, counted.Errors, worst?.Length, IsSlow(spec, samples, TimeSpan.Zero));
        var broken = exceeded & Enforced(spec, stack);
        var summary = Summary(spec, all, counted, cause, broken);
        var failed = samples.FindAll(sample => !sample.IsGood);
        if (!spec.Enforces(ProbeLimit.Errors) && failed.FindAll(sample => sample.Error == spec.Wrong) is [var wrong, ..])
        {
            return Finding.Violated(spec.Name, summary, forced.Explain(wrong)) with { Gist = $"{spec.Name}: {spec.Wrong}" };
        }

        var endsDown = all.Outages is [.., { IsOver: false } last] && last.Length > spec.LongestGap;
        if (broken == ProbeLimit.None && (endsDown || (spec.ExcusesForced && probe.Samples.Any(forced.LacksRecovery))))
        {
            return Finding.Unknown(
                spec.Name,
                $"{all.Failed} of {all.Asked} failed, and the application as a whole did not recover afterwards"
            );
        }

        // Failures outside all faults are acceptable only within an error limit and a timeout that the scenario sets.
        var unexplained = probe.Samples.Where(sample =>
            forced.IsUnexplained(sample) && (!spec.Enforces(ProbeLimit.Errors) || !samples.Contains(sample))
        );
        if (broken == ProbeLimit.None && unexplained.ToList() is [var first, ..] outside)
        {
            var doubt = stack.Stalls.Explain(first.Invoked, first.Completed)
                ? stack.Stalls.Doubt
                : "Set 'errors' and 'timeout' to what you accept.";
            return Finding.Unknown(spec.Name, $"{outside.Count} of {all.Asked} failed outside all faults", forced.Explain(first), doubt);
        }

        if (broken == ProbeLimit.None)
        {
            var slow = probe.Samples.Select(forced.Remark).OfType<string>().Take(1);
            var remarks = Explain(exceeded & spec.Unset).Concat(spec.ExcusesForced ? slow : []);
            var held = new Finding(spec.Name, Verdict.Held, summary, [.. remarks.Select(remark => "Remark: " + remark)]);
            string[] failures = all.Failed == 0 ? [] : [$"{Plural.Of(all.Failed, "failed request")} of {spec.Name}"];
            string[] limits = held.Details.Count == 0 ? [] : ["waits and outages for which no probe sets a limit"];
            return held with { Excused = [.. failures, .. limits] };
        }

        var hasOnlyErrors = broken == ProbeLimit.Errors;
        var gist = hasOnlyErrors ? $"{spec.Name}: {Plural.Of(failed.Count, "request")} failed ({failed[0].Error})" : null;
        return (broken & Certain(spec, samples, all.Outages, evidence)) == ProbeLimit.None
            ? Finding.Unknown(spec.Name, summary, [stack.Stalls.Doubt, .. Explain(broken)])
            : Finding.Violated(spec.Name, summary, Explain(broken)) with
            {
                Gist = gist,
            };

        IEnumerable<string> Explain(ProbeLimit limits)
        {
            if (limits.HasFlag(ProbeLimit.Errors) && spec.ExcusesForced)
            {
                yield return forced.Explain(failed[0]);
            }

            if (limits.HasFlag(ProbeLimit.LongestGap) || (limits.HasFlag(ProbeLimit.Errors) && !spec.ExcusesForced))
            {
                yield return OutageCause.Explain(worst!, cause, service, stack.Services, evidence.Faults);
            }

            if (limits.HasFlag(ProbeLimit.P99) && !spec.Enforces(ProbeLimit.P99))
            {
                yield return "Successful requests were slow. Set the probe's 'p99' to the time that you promise.";
            }
        }
    }

    /// <summary>Further requests could still lower a share.</summary>
    private static ProbeLimit Enforced(ProbeSpec spec, StackEvidence stack)
    {
        var shares = ProbeLimit.P99 | (spec.Errors > 0 ? ProbeLimit.Errors : ProbeLimit.None);
        return ~(spec.Unset | (stack.IsPartial ? shares : ProbeLimit.None));
    }

    private static ProbeLimit Exceeded(ProbeSpec spec, double errors, TimeSpan? gap, bool isSlow) =>
        (errors > spec.Errors ? ProbeLimit.Errors : ProbeLimit.None)
        | (gap > spec.LongestGap ? ProbeLimit.LongestGap : ProbeLimit.None)
        | (isSlow ? ProbeLimit.P99 : ProbeLimit.None);

    /// <summary>A single slow answer does not show that more than a hundredth are slow.</summary>
    private static bool IsSlow(ProbeSpec spec, IEnumerable<ProbeSample> samples, TimeSpan tolerance)
    {
        var good = samples.Where(sample => sample.IsGood).ToList();
        var slow = good.Count(sample => sample.Latency > spec.P99 + tolerance);
        return slow > 1 && slow > good.Count / 100;
    }

    /// <summary>Returns the limits that are exceeded even if all had gone well during the stalls, and a node had started at once.</summary>
    private static ProbeLimit Certain(ProbeSpec spec, List<ProbeSample> samples, IEnumerable<Outage> outages, Evidence evidence)
    {
        var stack = evidence.Stack!;
        var fair = samples.FindAll(sample => sample.Error == spec.Wrong || !stack.Stalls.Explain(sample.Invoked, sample.Completed));
        var errors = fair.Count(sample => !sample.IsGood) / (samples.Count + (stack.Stalls.Total / spec.Every));
        return Exceeded(spec, errors, outages.Select(FairLength).DefaultIfEmpty().Max(), IsSlow(spec, fair, stack.Late));

        TimeSpan FairLength(Outage outage)
        {
            var stalled = stack.Stalls.During(outage.From, outage.To);
            var undoing = OutageCause.Find(outage, evidence.Faults, stack.ServiceOf(spec))?.Undoing ?? TimeSpan.Zero;
            return outage.Length - undoing - (stalled > stack.Late ? stalled : stack.Late);
        }
    }

    /// <param name="counted">The figures without the requests that faults excuse.</param>
    private static string Summary(ProbeSpec spec, ProbeFigures all, ProbeFigures counted, FaultEvent? cause, ProbeLimit broken)
    {
        var isOnceSlow = counted.P99 > spec.P99 && spec.Enforces(ProbeLimit.P99) && !IsSlow(spec, counted.Samples, TimeSpan.Zero);
        string[] parts =
        [
            "longest gap "
                + Part(all.Longest?.Length.TotalSeconds ?? 0, spec.LongestGap.TotalSeconds, 2, " s", broken.HasFlag(ProbeLimit.LongestGap))
                + (cause is null ? "" : $" by fault {cause.Number}"),
            Part(
                counted.Errors * 100,
                spec.Errors * 100,
                2,
                " %",
                broken.HasFlag(ProbeLimit.Errors),
                $" of {counted.Asked} failed",
                isFixed: false
            ) + (all.Failed > counted.Failed ? $" and {all.Failed - counted.Failed} more between a fault and its recovery" : ""),
            "p99 "
                + Part(counted.P99.TotalMilliseconds, spec.P99.TotalMilliseconds, 0, " ms", broken.HasFlag(ProbeLimit.P99))
                + (isOnceSlow ? $" (a single answer above the limit of {spec.P99.TotalMilliseconds:0} ms)" : ""),
        ];
        return string.Join(", ", parts);
    }

    /// <summary>Writes a figure, and its limit if it is exceeded. It then has as many digits as show that.</summary>
    private static string Part(double figure, double limit, int digits, string unit, bool isWrong, string subject = "", bool isFixed = true)
    {
        while (isWrong && digits < MaxDigits && Math.Round(figure, digits) <= limit)
        {
            digits++;
        }

        var text = figure.ToString("0." + new string(isFixed ? '0' : '#', digits), CultureInfo.InvariantCulture) + unit + subject;
        return isWrong ? string.Create(CultureInfo.InvariantCulture, $"{text} (limit {limit:0.##}{unit})") : text;
    }
}
