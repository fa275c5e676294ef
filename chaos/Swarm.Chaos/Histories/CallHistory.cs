namespace Swarm.Chaos.Histories;

/// <summary>The messages between a caller and a server from one look to the next.</summary>
internal sealed record CallSample(Call Call, DateTimeOffset Start, DateTimeOffset End, long Messages);

/// <summary>The members of a store count as one, because a failover changes which of them is called.</summary>
internal readonly record struct Call(string From, string To);

/// <summary>A call that repeats until the end of a period.</summary>
/// <param name="Gap">The longest time from one of its samples to the next.</param>
/// <param name="Rate">Its messages per second.</param>
internal sealed record SteadyCall(Call Call, TimeSpan Gap, double Rate)
{
    /// <summary>A rate or a gap has changed if it differs by this factor.</summary>
    public const int Factor = 3;

    public bool HasRateOf(SteadyCall other) => Rate <= other.Rate * Factor && other.Rate <= Rate * Factor;
}

/// <summary>When the services have called each other.</summary>
/// <param name="Samples">In the order of the looks. Each has at least one message.</param>
/// <param name="Baseline">The calls that were steady in the baseline.</param>
internal sealed record CallHistory(IReadOnlyList<CallSample> Samples, IReadOnlyList<SteadyCall> Baseline)
{
    /// <summary>A single request can fall into two samples.</summary>
    private const int Repetitions = 3;

    /// <summary>A call may be this many of its gaps late, at either end of a period.</summary>
    private const int Slack = 2;

    /// <summary>A call that begins later than the period must last this long, or it may be a burst.</summary>
    public static TimeSpan Shortest { get; } = TimeSpan.FromSeconds(2.5);

    public static CallHistory Empty { get; } = new([], []);

    /// <summary>Later calls are not known yet. On a busy machine, that can be many seconds ago.</summary>
    public DateTimeOffset Until { get; init; } = DateTimeOffset.MaxValue;

    public ILookup<Call, CallSample> Within(DateTimeOffset from, DateTimeOffset to) =>
        Samples.Where(sample => sample.Start >= from && sample.End <= to).ToLookup(sample => sample.Call);

    public List<SteadyCall> Steady(DateTimeOffset from, DateTimeOffset to) =>
        [
            .. from samples in Within(@from, to)
            let times = samples.Select(sample => sample.End).ToList()
            where times.Count >= Repetitions
            let gap = times.Zip(times.Skip(1), (one, next) => next - one).Max()
            let isFromStart = times[0] - @from <= gap * (Slack + 1)
            let lastsToEnd = to - times[^1] <= gap * Slack
            where lastsToEnd && (isFromStart || times[^1] - times[0] >= Shortest)
            select new SteadyCall(samples.Key, gap, samples.Sum(sample => sample.Messages) / (to - @from).TotalSeconds),
        ];

    /// <summary>Returns the calls that have happened since a moment, but not steadily.</summary>
    public List<Call> Unsteady(DateTimeOffset from, DateTimeOffset to) =>
        [
            .. Samples
                .Where(sample => sample.End > from)
                .Select(sample => sample.Call)
                .Except(Steady(from, to).Select(steady => steady.Call)),
        ];

    /// <summary>Returns the steady calls of the baseline that have not happened in a period.</summary>
    public List<SilentCall> Silent(DateTimeOffset from, DateTimeOffset to)
    {
        var made = Within(from, to);
        var begun = Steady(from, to).ExceptBy(Baseline.Select(steady => steady.Call), steady => steady.Call).ToList();
        return
        [
            .. from usual in Baseline
            where !made.Contains(usual.Call)
            let last = Samples.Last(sample => sample.Call == usual.Call && sample.Start < @from)
            select new SilentCall(usual, last.End, begun.Find(other => other.Call.To == usual.Call.To && other.HasRateOf(usual))?.Call),
        ];
    }
}

/// <param name="Last">When it was last seen.</param>
/// <param name="Successor">The call of another service that has taken over its work, as a new leader does.</param>
internal sealed record SilentCall(SteadyCall Usual, DateTimeOffset Last, Call? Successor)
{
    public Call Call => Usual.Call;

    /// <summary>When it should have happened again.</summary>
    public DateTimeOffset Due => Last + Usual.Gap;
}
