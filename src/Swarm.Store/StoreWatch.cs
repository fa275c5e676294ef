using System.Collections.Concurrent;
using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Store;

/// <param name="Old"><c>null</c> for a create.</param>
/// <param name="New"><c>null</c> for a delete.</param>
public sealed record StoreChange(ChangeKind Kind, TableKind Table, IStoreObject? Old, IStoreObject? New)
{
    public IStoreObject Object => New ?? Old!;
}

/// <summary>The changes of one committed transaction.</summary>
/// <param name="View">The store right after the transaction.</param>
public sealed record StoreCommit(StoreView View, ImmutableArray<StoreChange> Changes);

/// <summary>
/// A bounded queue of commits. It ends at a gap: when its reader falls behind, or a snapshot replaces the store. That suffices to wait
/// for one change. <see cref="StoreFeed"/> reads commits, and continues after gaps.
/// </summary>
public sealed class StoreWatch : IDisposable
{
    private readonly ConcurrentQueue<StoreCommit> _commits = new();
    private readonly WakeUp _arrived = new();
    private readonly Action<StoreWatch> _closed;

    /// <summary>Is held while a commit is delivered to the watches, one after the other.</summary>
    private readonly Lock _publishing;
    private volatile bool _hasLagged;
    private volatile bool _isDisposed;

    internal StoreWatch(StoreView start, Action<StoreWatch> closed, Lock publishing)
    {
        _publishing = publishing;
        Start = start;
        _closed = closed;
    }

    /// <summary>The view before the first commit.</summary>
    public StoreView Start { get; }

    /// <summary>Whether commits were dropped, and all earlier ones have been read.</summary>
    internal bool IsAtGap => _hasLagged && _commits.IsEmpty;

    /// <summary>Waits for a relevant commit. Also returns if commits were dropped, because one of them may have been relevant.</summary>
    public async Task WaitForAsync(Func<StoreCommit, bool> isRelevant, CancellationToken cancellation)
    {
        while (!IsAtGap)
        {
            await WaitAsync(cancellation);
            if (TryRead() is { } commit && isRelevant(commit))
            {
                return;
            }
        }

        cancellation.ThrowIfCancellationRequested();
    }

    internal StoreCommit? TryRead() => _commits.TryDequeue(out var commit) ? commit : null;

    /// <summary>Waits for a commit or the gap.</summary>
    /// <exception cref="ObjectDisposedException">The watch was disposed.</exception>
    internal async ValueTask WaitAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        while (_commits.IsEmpty && !_hasLagged)
        {
            // A feed disposes its watch at a gap, which may have come just now.
            ObjectDisposedException.ThrowIf(_isDisposed && !_hasLagged, this);
            await _arrived.WaitAndResetAsync(cancellation);
        }
    }

    /// <summary>Returns when this watch has every commit that another one has delivered, for a reader that the other has woken.</summary>
    public void AwaitDeliveries() => _publishing.EnterScope().Dispose();

    /// <summary>Makes the commit readable. A reader that waits learns of it by <see cref="Wake"/>.</summary>
    internal void Deliver(StoreCommit commit)
    {
        if (_hasLagged || _commits.Count >= Thresholds.Current.WatchQueue)
        {
            Lag();
        }
        else
        {
            _commits.Enqueue(commit);
        }
    }

    internal void Wake() => _arrived.Set();

    internal void Lag()
    {
        if (!_hasLagged)
        {
            _hasLagged = true;
            RareEvent.WatchGap.Count();
            Wake();
        }
    }

    public void Dispose()
    {
        _closed(this);
        _isDisposed = true;
        Wake();
    }
}
