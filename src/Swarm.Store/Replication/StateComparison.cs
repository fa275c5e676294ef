using System.Buffers.Binary;
using System.Collections.Concurrent;
using Swarm.Store.Consensus;

namespace Swarm.Store.Replication;

/// <summary>
/// Compares this replica with the leader's. The leader answers with its index (little-endian 64-bit) and its digest there. It is
/// seldom behind a follower, so the follower passes that index during the call or soon after, and writes need not pause.
/// </summary>
public sealed class StateComparison(StoreState state, IConsensus consensus, IPeerTransport transport, TimeProvider time)
{
    /// <summary>The request, which consists of this byte only. Another way to compute the digest needs another kind.</summary>
    internal const byte Kind = IConsensus.FirstStoreKind + 2;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>The last answer, so that an idle store is not hashed again.</summary>
    private volatile byte[]? _last;

    internal byte[] Answer() => AnswerFor(state.Tables.View);

    /// <returns><c>null</c> if the replicas could not be compared at the same index.</returns>
    public async Task<bool?> IsEqualToAsync(string leader, CancellationToken cancellation)
    {
        using var timer = new CancellationTokenSource(Timeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        var views = new ConcurrentQueue<StoreView>();
        state.Applied += views.Enqueue;
        try
        {
            views.Enqueue(state.Tables.View);
            var answer = await transport.CallAsync(leader, new[] { Kind }, linked.Token);
            var index = BinaryPrimitives.ReadInt64LittleEndian(answer.Span);
            await consensus.WaitForApplyAsync(index, linked.Token);
            return views.FirstOrDefault(view => view.Index == index) is { } own ? answer.Span.SequenceEqual(AnswerFor(own)) : null;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // The leader is unreachable.
            return null;
        }
        finally
        {
            state.Applied -= views.Enqueue;
        }
    }

    private byte[] AnswerFor(StoreView view)
    {
        if (_last is { } last && BinaryPrimitives.ReadInt64LittleEndian(last) == view.Index)
        {
            return last;
        }

        byte[] answer = [.. new byte[sizeof(long)], .. Convert.FromHexString(StoreDigest.Of(view))];
        BinaryPrimitives.WriteInt64LittleEndian(answer, view.Index);
        _last = answer;
        return answer;
    }
}
