using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Checkers;

/// <summary>Finds the fault to which damage belongs.</summary>
internal static class Culprit
{
    /// <summary>Returns the latest fault that has had an effect when the damage began, or <c>null</c>.</summary>
    public static FaultEvent? Of(IEnumerable<FaultEvent> faults, TimeSpan began) =>
        faults.Where(fault => fault.HadEffect && fault.Start <= began).MaxBy(fault => fault.End);

    /// <summary>Describes faults that happened together, such as a kill and the restarts of its callers.</summary>
    public static string Story(IEnumerable<FaultEvent> faults) =>
        string.Join(
            "; ",
            from fault in faults
            where fault.HadEffect && !fault.IsRestart
            let start = $"{fault.Start.TotalSeconds:0.0}"
            let end = $"{fault.End.TotalSeconds:0.0}"
            select fault.What
                + (start == end ? $" (at {start} s)" : $" ({start} to {end} s)")
                + (fault.Restarted is { } callers ? $", and {callers} killed and started again meanwhile" : "")
        );
}
