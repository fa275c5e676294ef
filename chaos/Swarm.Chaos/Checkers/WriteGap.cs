using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Checkers;

/// <summary>The longest time in which one workload had no acknowledged write.</summary>
internal sealed record WriteGap(TimeSpan From, TimeSpan To)
{
    public TimeSpan Length => To - From;

    /// <param name="end">When its clients stopped.</param>
    public static WriteGap Of(IEnumerable<Operation> operations, TimeSpan end, TimeSpan start = default)
    {
        var writes = operations.Where(operation => operation.IsProgress).Select(write => write.Completed);
        List<TimeSpan> moments = [start, .. writes.Where(moment => moment > start && moment < end).Order(), end];
        return moments.Zip(moments.Skip(1), (from, to) => new WriteGap(from, to)).MaxBy(gap => gap.Length)!;
    }

    public Finding Judge(string workload, TimeSpan? limit, Stalls stalls)
    {
        var (property, summary) = ($"writes of {workload}", $"longest gap {Length.TotalSeconds:0.00} s, from {From.TotalSeconds:0.0} s");
        if (limit is not { } allowed)
        {
            return Finding.Held(property, summary + " (no limit)");
        }

        summary += $" (limit {allowed.TotalSeconds:0.##} s)";
        if (Length <= allowed)
        {
            return Finding.Held(property, summary);
        }

        return Length > allowed + stalls.During(From, To)
            ? Finding.Violated(property, summary)
            : Finding.Unknown(property, summary, stalls.Doubt);
    }
}
