using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Loops;

/// <summary>Waits and commits for the leader's loops that call other nodes between their decisions.</summary>
internal static class StoreWaits
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Waits until a condition holds. Returns false if the time has passed before that.</summary>
    internal static async Task<bool> WaitUntilAsync(
        this IObjectStore store,
        Func<StoreView, bool> holds,
        TimeSpan limit,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        using var feed = new StoreFeed(store);
        using var timeout = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            while (!holds(feed.View))
            {
                await feed.AdvanceAsync(either.Token);
            }

            return true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Waits for a relevant commit or a gap. Returns false if the time has passed without one.</summary>
    internal static async Task<bool> WaitForAsync(
        this StoreWatch watch,
        Func<StoreCommit, bool> isRelevant,
        TimeSpan limit,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        using var timeout = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            await watch.WaitForAsync(isRelevant, either.Token);
            return true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>
    /// Returns whether the transaction is known to be committed. If it is not, the caller decides again from a newer view.
    /// </summary>
    internal static async Task<bool> TryCommitAsync(
        this IObjectStore store,
        StoreTransaction transaction,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        if (transaction.Count == 0 || (await store.CommitAsync(transaction, cancellation)).IsCommitted)
        {
            return true;
        }

        await Task.Delay(Pause, time, cancellation);
        return false;
    }

    /// <summary>Returns a view that has everything committed so far, and waits for a leader if there is none.</summary>
    internal static Task<StoreView> ReadWhenLedAsync(this IObjectStore store, TimeProvider time, CancellationToken cancellation) =>
        new Retry(time, Pause, e => e is NoLeaderException).RunAsync(async () => await store.ReadAsync(cancellation), cancellation);

    /// <summary>Writes records in one commit, and asks for them again after each conflict.</summary>
    internal static async Task UpdateAllAsync(
        this IObjectStore store,
        Func<IEnumerable<IStoreObject>> decide,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        while (decide().ToList() is [_, ..] records)
        {
            if (await store.TryCommitAsync(records.Aggregate(new StoreTransaction(), (all, one) => all.Update(one)), time, cancellation))
            {
                return;
            }
        }
    }
}
