namespace Swarm.Store;

/// <summary>
/// Follows a store for one reader, who gets every commit once and in order, or a <see cref="StoreGap"/> in place of some. The feed
/// continues after a gap. Not thread-safe.
/// </summary>
public sealed class StoreFeed : IDisposable
{
    private readonly IObjectStore _store;
    private StoreWatch _watch;

    public StoreFeed(IObjectStore store)
    {
        (_store, _watch) = (store, store.Watch());
        View = _watch.Start;
    }

    /// <summary>The store after everything that has been read.</summary>
    public StoreView View { get; private set; }

    /// <summary>Passes on what has arrived. It returns after a gap, so that a reader who cannot keep up still gets to its work.</summary>
    public void Read(Action<StoreCommit> onCommit, Action<StoreGap> onGap)
    {
        while (_watch.TryRead() is { } commit)
        {
            View = commit.View;
            onCommit(commit);
        }

        if (_watch.IsAtGap)
        {
            _watch.Dispose();
            _watch = _store.Watch();
            var gap = new StoreGap(View, _watch.Start);
            View = gap.View;
            onGap(gap);
        }
    }

    /// <summary>Waits until there is something to read.</summary>
    public ValueTask WaitAsync(CancellationToken cancellation) => _watch.WaitAsync(cancellation);

    /// <summary>Reads until cancelled.</summary>
    public Task FollowAsync(Action<StoreCommit> onCommit, Action<StoreGap> onGap, CancellationToken cancellation) =>
        FollowUntilAsync(() => false, onCommit, onGap, cancellation);

    public async Task FollowUntilAsync(
        Func<bool> isDone,
        Action<StoreCommit> onCommit,
        Action<StoreGap> onGap,
        CancellationToken cancellation
    )
    {
        while (!isDone())
        {
            await WaitAsync(cancellation);
            Read(onCommit, onGap);
        }
    }

    /// <summary>Waits for a change, and skips to the newest view. A reader who needs only views loses nothing in a gap.</summary>
    public async ValueTask AdvanceAsync(CancellationToken cancellation)
    {
        await WaitAsync(cancellation);
        Read(onCommit: _ => { }, onGap: _ => { });
    }

    /// <inheritdoc cref="StoreWatch.AwaitDeliveries"/>
    public void AwaitDeliveries() => _watch.AwaitDeliveries();

    public void Dispose() => _watch.Dispose();
}
