using Swarm.Manager.Exec;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Images;

/// <summary>Asks the nodes which sources of mounts they have.</summary>
internal sealed class ClusterPaths(IObjectStore store, INodeWorkClient client)
{
    /// <summary>Returns all nodes. The paths of one that does not answer are <c>null</c>.</summary>
    internal Task<(Node Node, MountSources? Paths)[]> AskAsync(MountSourcesRequest request, CancellationToken cancellation) =>
        Task.WhenAll(store.View.Nodes.Select(async node => (node, await AskAsync(node, request, cancellation))));

    private async Task<MountSources?> AskAsync(Node node, MountSourcesRequest request, CancellationToken cancellation)
    {
        if (node.Status.State != NodeState.Ready)
        {
            return null;
        }

        try
        {
            return await client.PathsAsync(TaskExecs.AddressOf(node), node.Id, request, cancellation);
        }
        catch (RpcFault)
        {
            return null;
        }
    }
}
