using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Stores;

/// <summary>An owner that certainly had a lock from the answer to its request until a moment.</summary>
/// <param name="Until">When it first asked for the release, or the earliest end of its lease.</param>
/// <param name="Uses">Its acknowledged uses.</param>
internal sealed record LockHolder(Operation Acquire, TimeSpan Until, IReadOnlyList<Operation> Uses)
{
    /// <summary>Returns the holders in the order of their answers.</summary>
    public static IReadOnlyList<LockHolder> In(IEnumerable<Operation> history, TimeSpan? lease) =>
        [
            .. from owner in history.GroupBy(operation => operation.Value)
            from acquire in owner
            where acquire is { Kind: OperationKind.Acquire, Outcome: Outcome.Ok }
            let releases = owner.Where(operation => operation.Kind == OperationKind.Release).Select(release => release.Invoked)
            let uses = owner.Where(operation => operation is { Kind: OperationKind.Use, Outcome: Outcome.Ok })
            orderby acquire.Completed
            select new LockHolder(acquire, releases.Append((acquire.Invoked + lease) ?? TimeSpan.MaxValue).Min(), [.. uses]),
        ];

    public static AnomalyKind Overlaps(IReadOnlyList<LockHolder> holders)
    {
        var pairs = Pairs(holders).Where(pair => pair.Later.GotItFrom(pair.Earlier)).DistinctBy(pair => pair.Later).ToList();
        return new AnomalyKind(
            [.. pairs.Select(pair => pair.Later.Acquire)],
            "second holder",
            $"{pairs.Count} of {holders.Count} holders got the lock while another had it",
            $"the first of them overlaps: {pairs.FirstOrDefault().Earlier?.Acquire}"
        );
    }

    /// <summary>Finds the uses that a fencing token prevents: those of an old holder after one of its successor.</summary>
    public static AnomalyKind LateUses(IReadOnlyList<LockHolder> holders)
    {
        var pairs =
            from pair in Pairs(holders)
            where pair.Earlier.Acquire.Completed < pair.Later.Acquire.Invoked
            from newer in pair.Later.Uses.Take(1)
            from use in pair.Earlier.Uses
            where newer.Completed < use.Invoked
            select (Use: use, Newer: newer);
        var late = pairs.DistinctBy(pair => pair.Use).ToList();
        return new AnomalyKind(
            [.. late.Select(pair => pair.Use)],
            "old holder",
            $"{late.Count} uses of an old holder were accepted after one of a new holder",
            $"the first of them follows: {late.FirstOrDefault().Newer}"
        );
    }

    private static IEnumerable<(LockHolder Earlier, LockHolder Later)> Pairs(IReadOnlyList<LockHolder> holders) =>
        holders.SelectMany((later, position) => holders.Take(position).Select(earlier => (earlier, later)));

    /// <summary>An answer that arrives after its lease may be from before the other holder's time.</summary>
    private bool GotItFrom(LockHolder earlier) => Acquire.Completed < earlier.Until && Until > earlier.Acquire.Completed;
}
