using Swarm.Store;

namespace Swarm.Manager.Tests.Control;

/// <summary>A store whose next commits return the results chosen by the test, without changing any records.</summary>
internal sealed class ScriptedStore(MemoryStore inner) : IObjectStore
{
    private readonly Queue<CommitStatus> _next = new();

    internal int Commits { get; private set; }

    /// <summary>Runs before each commit, to simulate concurrent changes.</summary>
    internal Func<Task>? BeforeCommit { get; set; }

    public StoreView View => inner.View;

    public Leadership Leadership { get; init; } = inner.Leadership;

    internal void Script(params CommitStatus[] statuses) => Array.ForEach(statuses, _next.Enqueue);

    public ValueTask<StoreView> ReadAsync(CancellationToken cancellation) => inner.ReadAsync(cancellation);

    public async Task<CommitResult> CommitAsync(StoreTransaction transaction, CancellationToken cancellation)
    {
        Commits++;
        if (BeforeCommit is { } before)
        {
            await before();
        }

        return _next.TryDequeue(out var status) ? new CommitResult(status, 0, null) : await inner.CommitAsync(transaction, cancellation);
    }

    public Task<IReadOnlyList<ConsensusMember>> MembersAsync(CancellationToken cancellation) => inner.MembersAsync(cancellation);

    public StoreWatch Watch() => inner.Watch();

    public IAsyncEnumerable<Leadership> WatchLeadershipAsync(CancellationToken cancellation) => inner.WatchLeadershipAsync(cancellation);

    string? IObjectStore.Fault => null;
}
