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
/// A bounded queue of commits. A reader that falls behind gets a <see cref="WatchLaggedException"/> and must start over
/// with a new watch. The same happens when a snapshot replaces the store.
/// </summary>
public sealed class StoreWatch : IDisposable
{
    /// <summary>Maximum number of commits queued for a reader.</summary>
    public const int Capacity = 8192;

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

    /// <exception cref="WatchLaggedException">Thrown by reads after commits were dropped.</exception>
    public ChannelReader<StoreCommit> Commits => _commits.Reader;

    /// <summary>Waits for a relevant commit. Also returns if commits were dropped, because one of them may have been relevant.</summary>
    public async Task WaitForAsync(Func<StoreCommit, bool> isRelevant, CancellationToken cancellation)
    {
        try
        {
            while (!isRelevant(await Commits.ReadAsync(cancellation))) { }
        }
        catch (ChannelClosedException e) when (e.InnerException is WatchLaggedException)
        {
            // The caller starts over with a new view.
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

public sealed class WatchLaggedException() : Exception("the watch fell behind: start over with a new one");
