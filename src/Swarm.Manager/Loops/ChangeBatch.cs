using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Loops;

/// <summary>
/// Collects the changes that a control loop decides on, up to the size limit of a transaction. What does not fit is
/// decided again after the commit.
/// </summary>
internal sealed class ChangeBatch(int limit, long? term = null)
{
    internal StoreTransaction Transaction { get; } = new() { Term = term };

    /// <summary>Whether a change did not fit.</summary>
    internal bool Overflowed { get; private set; }

    /// <summary>Number of changes that still fit.</summary>
    internal int Room => Math.Max(0, limit - Transaction.Count);

    internal bool IsEmpty => Transaction.Count == 0;

    /// <summary>
    /// Returns whether <paramref name="changes"/> that belong together still fit. The first group always fits, so that
    /// the store can reject it if it is too large.
    /// </summary>
    internal bool HasRoom(int changes)
    {
        limit = IsEmpty ? Math.Max(limit, changes) : limit;
        if (Transaction.Count + changes <= limit)
        {
            return true;
        }

        Overflowed = true;
        return false;
    }

    internal bool Create<T>(T record)
        where T : IStoreObject => HasRoom(1) && Added(Transaction.Create(record));

    internal bool Update<T>(T record)
        where T : IStoreObject => HasRoom(1) && Added(Transaction.Update(record));

    internal bool Delete(IStoreObject record) => HasRoom(1) && Added(Transaction.Delete(record));

    /// <summary>Adds both changes or none.</summary>
    internal bool Replace(SwarmTask old, SwarmTask replacement) => HasRoom(2) && Added(Transaction.Update(old).Create(replacement));

    private static bool Added(StoreTransaction _) => true;
}
