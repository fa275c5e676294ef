using System.Collections.Immutable;
using System.Threading.Channels;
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
    private readonly Channel<StoreCommit> _commits = Channel.CreateBounded<StoreCommit>(
        new BoundedChannelOptions(Thresholds.Current.WatchQueue) { SingleReader = true }
    );
    private readonly Action<StoreWatch> _closed;

    /// <summary>Is held while a commit is delivered to the watches, one after the other.</summary>
    private readonly Lock _publishing;

    internal StoreWatch(StoreView start, Action<StoreWatch> closed, Lock publishing)
    {
        _publishing = publishing;
        Start = start;
        _closed = closed;
    }

    /// <summary>The view before the first commit.</summary>
    public StoreView Start { get; }

    /// <summary>Whether commits were dropped, and all earlier ones have been read.</summary>
    internal bool IsAtGap => _commits.Reader.Completion.IsFaulted;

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

    internal StoreCommit? TryRead() => _commits.Reader.TryRead(out var commit) ? commit : null;

    /// <summary>Waits for a commit or the gap.</summary>
    /// <exception cref="ChannelClosedException">The watch was disposed.</exception>
    internal async ValueTask WaitAsync(CancellationToken cancellation)
    {
        try
        {
            if (!await _commits.Reader.WaitToReadAsync(cancellation))
            {
                throw new ChannelClosedException();
            }
        }
        catch (WatchLaggedException)
        {
            // The reader finds it in IsAtGap.
        }
    }

    /// <summary>Returns when this watch has every commit that another one has delivered, for a reader that the other has woken.</summary>
    public void AwaitDeliveries() => _publishing.EnterScope().Dispose();

    internal void Deliver(StoreCommit commit)
    {
        if (!_commits.Writer.TryWrite(commit))
        {
            Lag();
        }
    }

    internal void Lag()
    {
        if (_commits.Writer.TryComplete(new WatchLaggedException()))
        {
            RareEvent.WatchGap.Count();
        }
    }

    public void Dispose()
    {
        _commits.Writer.TryComplete();
        _closed(this);
    }
}

internal sealed class WatchLaggedException() : Exception("the watch fell behind: start over with a new one");
