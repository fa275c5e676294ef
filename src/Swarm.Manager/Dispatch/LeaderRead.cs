using Swarm.Rpc;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

internal static class LeaderRead
{
    /// <summary>Returns a view that a majority has confirmed, so that a deposed leader sends a node nothing outdated.</summary>
    /// <exception cref="RpcFault">There is no such majority.</exception>
    internal static async Task<StoreView> ConfirmAsync(IObjectStore store, CancellationToken cancellation)
    {
        try
        {
            return await store.ReadAsync(cancellation);
        }
        catch (NoLeaderException)
        {
            throw new RpcFault(RpcStatus.NotLeader, "this node cannot confirm its leadership with a majority of the managers");
        }
    }
}
