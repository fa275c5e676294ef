using System.Threading.Channels;
using MessagePack;
using Swarm.Model;
using Swarm.Store.Consensus;

namespace Swarm.Store.Replication;

/// <summary>
/// A follower's group commit: while <see cref="MaxCalls"/> calls to the leader are in flight, further transactions are
/// collected and sent together. The limit is high enough for a few clients to have a call each: with a limit of two, 16
/// clients on three busy managers reached a third less throughput.
/// </summary>
internal sealed class Forwarder : IAsyncDisposable
{
    internal const byte CommitKind = IConsensus.FirstStoreKind;

    private const int MaxCalls = 16;

    /// <summary>Transactions waiting for a call. Further callers wait until the queue has space.</summary>
    private const int MaxQueued = 4096;

    private readonly PendingForwards _pending = new();
    private readonly Channel<Queued> _queue = Queued.CreateQueue(MaxQueued);
    private readonly SemaphoreSlim _calls = new(MaxCalls, MaxCalls);
    private readonly CancellationTokenSource _lifetime = new();
    private readonly IConsensus _consensus;
    private readonly IPeerTransport _transport;
    private readonly TimeProvider _time;
    private readonly Task _loop;

    internal Forwarder(IConsensus consensus, IPeerTransport transport, TimeProvider time)
    {
        _consensus = consensus;
        _transport = transport;
        _time = time;
        _loop = Task.Run(RunAsync);
    }

    /// <summary>
    /// Forwards the transaction to the leader of <paramref name="term"/> and waits until this replica has applied it.
    /// Returns <c>null</c> if it was not appended.
    /// </summary>
    internal Task<CommitResult?> CommitAsync(
        LogTransaction transaction,
        TransactionOwner owner,
        long term,
        CancellationToken cancellation
    ) => Queued.RunAsync(_queue.Writer, transaction, owner, term, cancellation);

    /// <summary>Cancels the calls to all other leaders, whose replies are no longer needed.</summary>
    internal void OnLeaderChanged(string leader) => _pending.OnLeaderChanged(leader);

    public async ValueTask DisposeAsync()
    {
        _queue.Writer.TryComplete();
        await _lifetime.CancelAsync();
        await _loop;
        for (var i = 0; i < MaxCalls; i++)
        {
            await _calls.WaitAsync(CancellationToken.None);
        }

        _calls.Dispose();
        _lifetime.Dispose();
    }

    private async Task RunAsync()
    {
        while (await _queue.Reader.WaitToReadAsync(CancellationToken.None))
        {
            // Let other ready work run first: on a busy machine, some of it is about to join this batch.
            await Task.Yield();
            await _calls.WaitAsync(CancellationToken.None);
            _ = SendAsync(Queued.Gather(_queue.Reader));
        }
    }

    /// <summary>Sends a batch, completes all of its callers and releases the call slot, whatever happens.</summary>
    private async Task SendAsync(List<Queued> batch)
    {
        try
        {
            var results = await CallAsync(batch);
            for (var i = 0; i < batch.Count; i++)
            {
                batch[i].Result.TrySetResult(i < results.Count ? results[i] : null);
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or MessagePackSerializationException)
        {
            // Sent, but the outcome is unknown.
            batch.ForEach(queued => queued.Result.TrySetResult(new CommitResult(CommitStatus.Unknown, 0, null)));
        }
        catch (Exception e)
        {
            batch.ForEach(queued => queued.Result.TrySetException(e));
        }
        finally
        {
            _calls.Release();
        }
    }

    private async Task<IReadOnlyList<CommitResult?>> CallAsync(List<Queued> batch)
    {
        var term = batch[0].Term;
        if (_consensus.Leadership is not { LeaderId: { } leader } leadership || leader == _consensus.NodeId || leadership.Term != term)
        {
            return [];
        }

        using var pending = _pending.Add(leader);
        if (_consensus.Leadership != leadership)
        {
            // The leadership changed before this call was registered.
            return [];
        }

        using var timer = new CancellationTokenSource(ReplicatedStore.ForwardTimeout, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, pending.Ended, _lifetime.Token);
        byte[] request = [CommitKind, .. Codec.Serialize(ForwardRequest.Of(batch, term))];
        ForwardAnswer first;
        try
        {
            first = Codec.Deserialize<ForwardAnswer>(await _transport.CallAsync(leader, request, linked.Token));
        }
        catch (PeerUnreachableException)
        {
            return [];
        }

        List<CommitResult?> results = [first.Result, .. first.More.Select(answer => answer.Result)];
        if (results.Where(result => result is { IsCommitted: true }).Max(result => result?.Index) is { } newest)
        {
            _consensus.LearnCommit(newest, term);
            await AwaitOwnReplicaAsync(newest);
        }

        return results;
    }

    /// <summary>
    /// Waits for the commit on this replica. A replica that lags, for example because its disk is full, must not turn a
    /// known outcome into an unknown one.
    /// </summary>
    private async Task AwaitOwnReplicaAsync(long index)
    {
        using var timer = new CancellationTokenSource(ReplicatedStore.ReplicaTimeout, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, _lifetime.Token);
        try
        {
            await _consensus.WaitForApplyAsync(index, linked.Token);
        }
        catch (OperationCanceledException)
        {
            // The transaction is committed even if this replica is late or shutting down.
        }
    }
}
