using System.Runtime.CompilerServices;
using Swarm.Store;

namespace Swarm.Simulation.World;

/// <summary>
/// One manager's view of the shared store. Commits take time, fail without a leader, and may have an unknown outcome.
/// </summary>
public sealed class SimulatedStore(MemoryStore shared, SimulatedCluster world, int manager) : IObjectStore
{
    public StoreView View => shared.View;

    public Leadership Leadership => new(world.LeaderName, world.Term, world.Leader == manager);

    public ValueTask<StoreView> ReadAsync(CancellationToken cancellation) => new(View);

    public async Task<CommitResult> CommitAsync(StoreTransaction transaction, CancellationToken cancellation)
    {
        if (world.CommitLag > TimeSpan.Zero)
        {
            return await ForwardLateAsync(transaction);
        }

        var term = world.Term;
        await Task.Delay(TimeSpan.FromMilliseconds(world.Random.Next(1, 6)), world.Time, cancellation);
        if (world.Leader != manager || world.Term != term)
        {
            return new CommitResult(CommitStatus.NoLeader, 0, null);
        }

        var result = await shared.CommitAsync(transaction, cancellation);
        world.OnCommit();
        return result.IsCommitted && world.IsFaulty && world.Random.Next(200) == 0
            ? new CommitResult(CommitStatus.Unknown, 0, null)
            : result;
    }

    public Task<IReadOnlyList<ConsensusMember>> MembersAsync(CancellationToken cancellation) => shared.MembersAsync(cancellation);

    public StoreWatch Watch() => shared.Watch();

    public async IAsyncEnumerable<Leadership> WatchLeadershipAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        while (true)
        {
            var change = world.LeadershipChanged;
            yield return Leadership;
            await change.WaitAsync(cancellation);
        }
    }

    string? IObjectStore.Fault => null;

    /// <summary>A deposed leader has decided on its old view, and passes the commit to the new leader before its loops stop.</summary>
    private async Task<CommitResult> ForwardLateAsync(StoreTransaction transaction)
    {
        await Task.Delay(world.CommitLag, world.Time);
        if (transaction.Term < world.Term)
        {
            return new CommitResult(CommitStatus.NoLeader, 0, null);
        }

        var result = await shared.CommitAsync(transaction, CancellationToken.None);
        world.OnCommit();
        return result;
    }
}
