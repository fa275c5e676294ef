using Swarm.Store.Consensus;

namespace Swarm.Testing.Consensus;

/// <summary>
/// Connects the stores of a <see cref="MemoryCluster"/>, with one latency in each direction. Messages over a cut link
/// are lost.
/// </summary>
internal sealed class MemoryTransport(MemoryCluster cluster, string nodeId) : IPeerTransport
{
    public async Task<ReadOnlyMemory<byte>> CallAsync(string to, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        await cluster.DelayAsync(cancellation);
        var (handler, cut) = cluster.Route(nodeId, to);
        if (!cut && handler is null)
        {
            throw new PeerUnreachableException($"{to} is not running");
        }

        var answer = cut ? await HangAsync(cancellation) : await handler!.HandleAsync(nodeId, request, cancellation);
        await cluster.DelayAsync(cancellation);
        return cluster.Route(to, nodeId).Cut ? await HangAsync(cancellation) : answer;
    }

    private async Task<ReadOnlyMemory<byte>> HangAsync(CancellationToken cancellation)
    {
        await Task.Delay(Timeout.InfiniteTimeSpan, cluster.Time, cancellation);
        return default;
    }
}
