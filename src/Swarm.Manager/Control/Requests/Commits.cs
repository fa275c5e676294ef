using Swarm.Store;

namespace Swarm.Manager.Requests;

/// <summary>
/// Reads, decides and commits, and repeats this a bounded number of times if another commit interferes.
/// </summary>
internal static class Commits
{
    /// <summary>Number of attempts before the caller gets an error because the object is too busy.</summary>
    internal const int MaxAttempts = 16;

    /// <param name="decide">
    /// Derives the transaction and the caller's result from a view, or throws <see cref="ControlException"/>. May run
    /// more than once.
    /// </param>
    /// <param name="nameTaken">Creates the error for a name that another object already has.</param>
    /// <param name="readsOtherObjects">
    /// False if the decision depends only on the objects that it writes and on their names, which are checked again
    /// when the entry is applied. The first attempt then uses this manager's replica without a linearizable read, since
    /// a successful commit proves that the replica was current enough. A rejection is confirmed with a linearizable
    /// read before it is reported.
    /// </param>
    /// <exception cref="ControlException">The request was rejected, or its outcome is unknown.</exception>
    /// <exception cref="NoLeaderException">There is no leader.</exception>
    internal static async Task<T> CommitAsync<T>(
        this IObjectStore store,
        Func<StoreView, (StoreTransaction Transaction, T Answer)> decide,
        Func<ControlException>? nameTaken,
        CancellationToken cancellation,
        bool readsOtherObjects = true
    )
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            // Without a known leader, a read finds out sooner than a write whether there is one.
            var isConfirmed = readsOtherObjects || attempt > 0 || store.Leadership.LeaderId is null;
            var view = isConfirmed ? await store.ReadAsync(cancellation) : store.View;
            StoreTransaction transaction;
            T answer;
            try
            {
                (transaction, answer) = decide(view);
            }
            catch (ControlException) when (!isConfirmed)
            {
                continue;
            }

            if (transaction.Count == 0)
            {
                if (isConfirmed)
                {
                    return answer;
                }

                continue;
            }

            var result = await store.CommitAsync(transaction, cancellation);
            switch (result.Status)
            {
                case CommitStatus.Committed:
                    return answer;
                case CommitStatus.Conflict or CommitStatus.Exists:
                    continue;
                case CommitStatus.NameTaken when nameTaken is not null:
                    throw nameTaken();
                case CommitStatus.NoLeader:
                    throw new NoLeaderException(store.Fault);
                case CommitStatus.TooLarge:
                    throw new ControlException(
                        413,
                        "rpc error: code = ResourceExhausted desc = the object is too large for the cluster's log"
                    );
                default:
                    throw ControlException.Unknown(
                        "the leader changed during the request, which may or may not have been applied. Check before you try again"
                    );
            }
        }

        throw OutOfSequence($": the object changed {MaxAttempts} times during the request, try again");
    }

    /// <summary>Ensures that the object still has the version on which the client based its request.</summary>
    internal static void EnsureVersion(long current, long version)
    {
        if (current != version)
        {
            throw OutOfSequence("");
        }
    }

    private static ControlException OutOfSequence(string why) => new(409, "rpc error: code = Unknown desc = update out of sequence" + why);
}
