namespace Swarm.Chaos.Checkers;

/// <summary>The times in which the run itself got no processor. What failed in them may be the machine's doing.</summary>
internal sealed record Stalls(IReadOnlyList<(TimeSpan From, TimeSpan To)> Times)
{
    public const string Doubt = "The machine was too busy to be sure.";

    public TimeSpan Total => During(TimeSpan.MinValue, TimeSpan.MaxValue);

    /// <summary>Returns the whole length of the stalls that touch a period.</summary>
    public TimeSpan During(TimeSpan from, TimeSpan to) =>
        new(Times.Where(stall => stall.From <= to && stall.To >= from).Sum(stall => (stall.To - stall.From).Ticks));
}
