using System.Globalization;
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
        var (spec, samples) = probe;
        var figures = ProbeFigures.Of(probe, stack.End);
        if (figures.Failed == figures.Asked)
        {
            return figures.Asked == 0
                ? Finding.Unknown(spec.Name, "never asked")
                : Finding.Violated(spec.Name, $"none of {samples.Count} questions had a good answer", samples[0].Error!);
        }

        var worst = figures.Longest;
        var gap = worst?.Length ?? TimeSpan.Zero;
        var isLongGap = gap > spec.LongestGap;
        var service = stack.ServiceOf(spec);
        var forced = new ForcedErrors(spec, stack.Services.FirstOrDefault(one => one.Name == service), evidence.Faults);
        var allFailed = figures.Failed;
        if (spec.ExcusesForced)
        {
            samples = [.. samples.Where(sample => !forced.Excuses(sample))];
            figures = ProbeFigures.Of(new ProbeHistory(spec, samples), stack.End);
        }

        var (isFaulty, isSlow) = (figures.Errors > spec.Errors, IsSlow(spec, samples, TimeSpan.Zero));
        var cause = worst is null ? null : OutageCause.Find(worst, evidence.Faults, service);
        string[] parts =
        [
            "longest gap "
                + Part(gap.TotalSeconds, spec.LongestGap.TotalSeconds, 2, " s", isLongGap)
                + (cause is null ? "" : $" by fault {cause.Number}"),
            Part(figures.Errors * 100, spec.Errors * 100, 2, " %", isFaulty, $" of {figures.Asked} failed", isFixed: false)
                + (allFailed > figures.Failed ? $" and {allFailed - figures.Failed} more that faults excuse" : ""),
            "p99 "
                + Part(figures.P99.TotalMilliseconds, spec.P99.TotalMilliseconds, 0, " ms", isSlow)
                + (figures.P99 > spec.P99 && !isSlow ? $" (a single answer above the limit of {spec.P99.TotalMilliseconds:0} ms)" : ""),
        ];
        var summary = string.Join(", ", parts);
        if (!(isLongGap || isFaulty || isSlow))
        {
            return Finding.Held(spec.Name, summary);
        }

        if (!IsCertain(spec, samples, worst, cause, stack))
        {
            return Finding.Unknown(spec.Name, summary, Stalls.Doubt);
        }

        if (spec.ExcusesForced && !isLongGap)
        {
            return Finding.Violated(spec.Name, summary, samples.Where(sample => !sample.IsGood).Take(1).Select(forced.Explain));
        }

        return Finding.Violated(
            spec.Name,
            summary,
            worst is null ? [] : [OutageCause.Explain(worst, cause, service, stack.Services, evidence.Faults)]
        );
    }

    /// <summary>A single slow answer does not show that more than a hundredth are slow.</summary>
    private static bool IsSlow(ProbeSpec spec, IEnumerable<ProbeSample> samples, TimeSpan tolerance)
    {
        var good = samples.Where(sample => sample.IsGood).ToList();
        var slow = good.Count(sample => sample.Latency > spec.P99 + tolerance);
        return slow > 1 && slow > good.Count / 100;
    }

    /// <summary>Whether a limit is exceeded even if all had gone well while the machine was late, and a node had started at once.</summary>
    private static bool IsCertain(ProbeSpec spec, IReadOnlyList<ProbeSample> samples, Outage? worst, FaultEvent? cause, StackEvidence stack)
    {
        var failed = samples.Count(sample => !sample.IsGood && stack.Stalls.During(sample.Invoked, sample.Completed) == TimeSpan.Zero);
        var unasked = stack.Stalls.Total / spec.Every;
        var excess = worst?.Length - spec.LongestGap - (cause?.Undoing ?? TimeSpan.Zero);
        return failed > spec.Errors * (samples.Count + unasked)
            || IsSlow(spec, samples, stack.Late)
            || (excess > stack.Late && excess > stack.Stalls.During(worst!.From, worst.To));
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
