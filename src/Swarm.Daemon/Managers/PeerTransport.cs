using Swarm.Rpc;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Consensus;
using Swarm.Store.Consensus;

namespace Swarm.Daemon.Managers;

/// <summary>Sends the store's messages between managers over mutual TLS.</summary>
internal sealed class PeerTransport(PeerCalls calls) : IPeerTransport
{
    /// <summary>Returns the receiving side. A full disk, a stopped store or a broken transfer is an ordinary refusal.</summary>
    internal static PeerCallHandler Serve(IPeerHandler store) =>
        async (caller, request, cancellation) =>
        {
            try
            {
                return await store.HandleAsync(caller, request, cancellation);
            }
            catch (Exception refusal) when (refusal is IOException or InvalidDataException)
            {
                throw new RpcFault(RpcStatus.Unavailable, refusal.Message);
            }
        };

    public async Task<ReadOnlyMemory<byte>> CallAsync(string nodeId, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        try
        {
            return await calls.CallAsync(nodeId, request, cancellation);
        }
        catch (PeerNotReachedException notDelivered)
        {
            throw new PeerUnreachableException(notDelivered.Message, notDelivered);
        }
    }
}
