using Swarm.Model;
using Swarm.Store.Consensus;

namespace Swarm.Store.Replication;

/// <summary>
/// Applies log entries to the tables. Keeps the results of this node's own batches until the batcher takes them.
/// </summary>
/// <param name="firstNumber">See <see cref="OwnTransactions"/>.</param>
public sealed class StoreState(string nodeId, long firstNumber, TimeProvider time) : IReplicatedState
{
    /// <summary>
    /// Maximum number of results kept. The batcher has one batch in flight; more accumulate only during the replay at
    /// startup.
    /// </summary>
    private const int KeptResults = 16;

    private readonly Lock _resultsLock = new();
    private readonly SortedDictionary<long, CommitResult[]> _results = [];

    internal ObjectTables Tables { get; } = new(time, new WakePace(time));

    internal OwnTransactions Own { get; } = new(firstNumber);

    /// <summary>Raised with the view after each entry.</summary>
    internal event Action<StoreView>? Applied;

    public void Apply(long index, long term, ReadOnlyMemory<byte> entry)
    {
        var batch = Codec.Deserialize<LogBatch>(entry);
        var results = Tables.Apply(index, batch.Time, batch.Transactions);
        Applied?.Invoke(Tables.View);
        for (var i = 0; i < Math.Min(results.Length, batch.Owners.Length); i++)
        {
            if (batch.Owners[i].NodeId == nodeId)
            {
                Own.Applied(batch.Owners[i].Number, results[i]);
            }
        }

        if (batch.Proposer == nodeId)
        {
            lock (_resultsLock)
            {
                _results[index] = results;
                if (_results.Count > KeptResults)
                {
                    _results.Remove(_results.Keys.First());
                }
            }
        }
    }

    public Action<Stream> Capture()
    {
        var view = Tables.View;
        return stream => StoreSnapshot.Write(view, stream);
    }

    public void Restore(Stream snapshot)
    {
        Own.MarkMissed();
        Tables.Restore(StoreSnapshot.Read(snapshot));
    }

    /// <summary>
    /// Returns and removes the results of this node's batch at <paramref name="index"/>, or <c>null</c> if it was
    /// applied as part of a snapshot.
    /// </summary>
    internal CommitResult[]? TakeResults(long index)
    {
        lock (_resultsLock)
        {
            return _results.Remove(index, out var results) ? results : null;
        }
    }
}
