using System.Runtime.CompilerServices;
using Swarm.Model;

namespace Swarm.Store;

/// <summary>
/// A store within one process that is always the leader. Used by dry runs, the simulator and the tests of the control loops.
/// </summary>
public sealed class MemoryStore(TimeProvider time) : IObjectStore
{
    private readonly ObjectTables _tables = new(time);
    private readonly Lock _commit = new();

    public MemoryStore(TimeProvider time, StoreView start)
        : this(time)
    {
        _tables.Restore(start);
        View.Clock.Set(start.Now);
    }

    public StoreView View => _tables.View;

    public Leadership Leadership { get; } = new("self", 1, true);

    public ValueTask<StoreView> ReadAsync(CancellationToken cancellation) => new(View);

    public Task<CommitResult> CommitAsync(StoreTransaction transaction, CancellationToken cancellation) =>
        Task.FromResult(Commit(transaction));

    public CommitResult Commit(StoreTransaction transaction)
    {
        if (new LogTransaction { Changes = [.. transaction.Changes] }.IsTooLarge())
        {
            return new CommitResult(CommitStatus.TooLarge, 0, null);
        }

        lock (_commit)
        {
            var (now, step) = View.NextEntry();
            if (step is not null)
            {
                _tables.Apply(View.Index + 1, now, step.Changes);
            }

            return _tables.Apply(View.Index + 1, now, transaction.Changes);
        }
    }

    /// <summary>Returns the managers according to the node records. Those in state ready count as reachable.</summary>
    public Task<IReadOnlyList<ConsensusMember>> MembersAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<ConsensusMember>>([
            .. View
                .Nodes.Where(node => node.Manager is not null)
                .Select(node => new ConsensusMember(node.Id, true, node.Status.State == NodeState.Ready)),
        ]);

    public StoreWatch Watch() => _tables.Watch();

    public async IAsyncEnumerable<Leadership> WatchLeadershipAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        yield return Leadership;
        await Task.Delay(Timeout.InfiniteTimeSpan, time, cancellation);
    }

    public string? Fault => null;
}
