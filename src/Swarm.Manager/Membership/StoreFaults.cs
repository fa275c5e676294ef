using Swarm.Rpc;
using Swarm.Store;

namespace Swarm.Manager.Membership;

/// <summary>Maps store failures to the errors that calling nodes receive.</summary>
public static class StoreFaults
{
    /// <exception cref="RpcFault"><see cref="RpcStatus.Unavailable"/>: there is no leader.</exception>
    public static async ValueTask<StoreView> ReadAsync(IObjectStore store, CancellationToken cancellation)
    {
        try
        {
            return await store.ReadAsync(cancellation);
        }
        catch (NoLeaderException none)
        {
            throw new RpcFault(RpcStatus.Unavailable, none.Message);
        }
    }

    internal static RpcFault Of(CommitResult commit, string what) =>
        new(
            RpcStatus.Unavailable,
            $"{what}: {(commit.Status == CommitStatus.NoLeader ? new NoLeaderException().Message : "store status " + commit.Status)}"
        );
}
