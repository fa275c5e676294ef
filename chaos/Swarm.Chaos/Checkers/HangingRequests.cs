using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Checkers;

/// <summary>
/// Names the requests of a workload that hung because another service did. This is no violation, since a write may have to wait.
/// </summary>
internal static class HangingRequests
{
    /// <param name="asked">The services that get the requests.</param>
    public static IEnumerable<string> Describe(
        IReadOnlyList<Operation> operations,
        IReadOnlyList<string> asked,
        IEnumerable<FaultEvent> faults
    )
    {
        foreach (var fault in faults)
        {
            if (fault is not { Kind: "pause", Hits: [var hit] } || asked is not [var caller] || caller == hit.Service)
            {
                continue;
            }

            var during = operations.Where(one => one.Invoked >= fault.Start && one.Completed <= fault.End);
            if (during.Any(one => one.Error?.StartsWith(Operation.Unanswered, StringComparison.Ordinal) == true))
            {
                yield return $"Requests hung in fault {fault.Number} ({fault.What}). {OutageRemedy.OfHang(caller, hit.Service)}";
            }
        }
    }
}
