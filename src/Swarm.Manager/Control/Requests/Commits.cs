using System.Runtime.CompilerServices;
using Swarm.Store;

namespace Swarm.Manager.Control.Requests;

/// <summary>
/// Reads, decides and commits, and repeats this a bounded number of times if another commit interferes.
/// </summary>
internal static class Commits
{
    /// <summary>Each conflict means that another request was served, so this limits how many can overtake one.</summary>
    internal const int MaxAttempts = 1000;

    /// <summary>After a conflict, the requests of a manager take turns. Otherwise all but one of them would conflict again.</summary>
    private static readonly ConditionalWeakTable<IObjectStore, SemaphoreSlim> Turns = [];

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
        var hasConflicted = false;
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            // Without a known leader, a read finds out sooner than a write whether there is one.
            var isConfirmed = readsOtherObjects || attempt > 0 || store.Leadership.LeaderId is null;
            if (isConfirmed)
            {
                await store.ReadAsync(cancellation);
            }

            var turn = hasConflicted ? Turns.GetValue(store, _ => new SemaphoreSlim(1)) : null;
            await (turn?.WaitAsync(cancellation) ?? Task.CompletedTask);
            StoreTransaction transaction;
            T answer;
            var result = new CommitResult(CommitStatus.Committed, 0, null);
            try
            {
                // Requests wait for a lost leader together, and not one after the other.
                if (turn is not null && store.Leadership.LeaderId is null)
                {
                    continue;
                }

                (transaction, answer) = decide(store.View);
                if (transaction.Count > 0)
                {
                    result = await store.CommitAsync(transaction, cancellation);
                }
            }
            catch (ControlException) when (!isConfirmed)
            {
                continue;
            }
            finally
            {
                turn?.Release();
            }

            if (result.Status is CommitStatus.Conflict or CommitStatus.Exists)
            {
                hasConflicted = true;
            }
            else if (!result.IsCommitted)
            {
                throw ErrorOf(result.Status, store, nameTaken);
            }
            else if (isConfirmed || transaction.Count > 0)
            {
                return answer;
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

    private static Exception ErrorOf(CommitStatus status, IObjectStore store, Func<ControlException>? nameTaken) =>
        status switch
        {
            CommitStatus.NameTaken when nameTaken is not null => nameTaken(),
            CommitStatus.NoLeader => new NoLeaderException(store.Fault),
            CommitStatus.TooLarge => new ControlException(
                413,
                $"rpc error: code = ResourceExhausted desc = with a limit of {StoreTransaction.MaxBytes >> 10} KiB for one change, "
                    + "the object is too large for the cluster's log"
            ),
            _ => ControlException.Unknown(
                "the leader changed during the request, which may or may not have been applied. Check before you try again"
            ),
        };

    private static ControlException OutOfSequence(string why) => new(409, "rpc error: code = Unknown desc = update out of sequence" + why);
}
