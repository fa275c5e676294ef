using Swarm.Store;

namespace Swarm.Manager.Tests;

/// <summary>A store that can hide a commit from its watches, as a snapshot does.</summary>
internal sealed class SkippingStore(MemoryStore inner) : IObjectStore
{
    private readonly Lock _lock = new();
    private readonly List<StoreWatch> _watches = [];

    public StoreView View => inner.View;

    public Leadership Leadership => inner.Leadership;

    /// <summary>Whether a reader has continued since the last gap.</summary>
    internal bool IsWatched => _watches.Count > 0;

    internal void CommitInGap(StoreTransaction transaction)
    {
        lock (_lock)
        {
            _watches.ForEach(watch => watch.Lag());
            _watches.Clear();
            Assert.True(inner.CommitAsync(transaction, default).Result.IsCommitted);
        }
    }

    public StoreWatch Watch()
    {
        lock (_lock)
        {
            _watches.Add(inner.Watch());
            return _watches[^1];
        }
    }

    public ValueTask<StoreView> ReadAsync(CancellationToken cancellation) => inner.ReadAsync(cancellation);

    public Task<CommitResult> CommitAsync(StoreTransaction transaction, CancellationToken cancellation) =>
        inner.CommitAsync(transaction, cancellation);

    public Task<IReadOnlyList<ConsensusMember>> MembersAsync(CancellationToken cancellation) => inner.MembersAsync(cancellation);

    public IAsyncEnumerable<Leadership> WatchLeadershipAsync(CancellationToken cancellation) => inner.WatchLeadershipAsync(cancellation);

    string? IObjectStore.Fault => null;
}
