using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Reports;

/// <summary>A fault, the recovery from it, and the judgement after that.</summary>
/// <param name="Faults">The number of the fault. A timeline can have several before one recovery.</param>
/// <param name="Recovery">The time from the end of the fault to the recovery. <c>null</c> if there was none.</param>
public sealed record CycleResult(IReadOnlyList<int> Faults, string Name, TimeSpan? Recovery, Verdict Verdict)
{
    /// <summary>How a team's own tests did. <c>null</c> if there are none.</summary>
    public string? Tests { get; init; }

    /// <summary>A command with fewer faults that has shown its finding. Only the first cycle with the run's verdict has one.</summary>
    public string? Command { get; init; }

    /// <summary>The longest time in which a probe had no good response. <c>null</c> if there is no probe.</summary>
    public TimeSpan? Outage { get; init; }

    /// <summary>What else explains its verdict, such as that its damage belongs to an earlier fault, or <c>null</c>.</summary>
    public string? Remark { get; init; }

    /// <summary><c>null</c> if no finding belongs to it.</summary>
    internal Damage? Damage { get; init; }

    /// <summary>From the start of its first fault to the end of its judgement.</summary>
    internal (TimeSpan From, TimeSpan To) Period { get; init; }

    internal string Numbers => Faults is [var only] ? $"{only}" : $"{Faults[0]}-{Faults[^1]}";

    internal string Title => $"fault {Numbers} ({Name})";

    internal string Outcome =>
        (Recovery is { } took ? $"recovered after {Math.Max(0, took.TotalSeconds):0.0} s" : "no recovery")
        + (Outage is { } down ? $", outage {down.TotalSeconds:0.0} s" : "")
        + (Tests is null ? "" : $"; tests {Tests}")
        + (Remark is null ? "" : $"; {Remark}");

    /// <summary>An update to another version and its rollback have one number, and two cycles.</summary>
    internal bool Has(FaultEvent fault) => Faults.Contains(fault.Number) && fault.Start >= Period.From && fault.Start <= Period.To;

    /// <summary>Returns a cycle that could not be judged, because the damage of an earlier one showed in it.</summary>
    internal CycleResult Overshadowed(CycleResult culprit) =>
        this with
        {
            Verdict = Verdict.Unknown,
            Damage = null,
            Command = null,
            Remark = $"the damage belongs to fault {culprit.Numbers}",
        };
}

/// <param name="Cause">The first finding that has the cycle's verdict.</param>
/// <param name="Noticed">By when it had shown, which may be in a later cycle.</param>
/// <param name="Judged">When the run had judged it.</param>
internal sealed record Damage(Finding Cause, TimeSpan Noticed, TimeSpan Judged);
