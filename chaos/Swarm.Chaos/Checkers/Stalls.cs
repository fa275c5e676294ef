namespace Swarm.Chaos.Checkers;

/// <summary>The times in which the run or the containers got no CPU, or the lab was broken. A failure in them proves nothing.</summary>
internal sealed record Stalls(IReadOnlyList<(TimeSpan From, TimeSpan To)> Times)
{
    /// <summary>The share of a time limit that stalls may take before they explain why it was missed.</summary>
    private const double Notable = 0.25;

    /// <summary>The reason that an unknown verdict gives.</summary>
    public string Doubt { get; init; } = "The machine was too busy to be sure: repeat the run when it has a free CPU.";

    public TimeSpan Total => During(TimeSpan.MinValue, TimeSpan.MaxValue);

    /// <summary>Returns the whole length of the stalls that touch a period.</summary>
    public TimeSpan During(TimeSpan from, TimeSpan to) =>
        new(Times.Where(stall => stall.From <= to && stall.To >= from).Sum(stall => (stall.To - stall.From).Ticks));

    public bool Explain(TimeSpan from, TimeSpan to) => During(from, to) > (to - from) * Notable;

    /// <summary>Makes a violation unknown if the application did not get the time that it was given.</summary>
    public Finding Weigh(Finding finding, TimeSpan from, TimeSpan to) =>
        finding.Verdict == Verdict.Violated && Explain(from, to)
            ? finding with
            {
                Verdict = Verdict.Unknown,
                Details = [.. finding.Details.Prepend(Doubt).Take(Finding.MaxDetails)],
            }
            : finding;

    public Stalls WithBrokenLab(TimeSpan from, TimeSpan to, string reason) =>
        new([.. Times, (from, to)]) { Doubt = $"The lab failed, so the application may not be to blame: {reason}" };
}
