using Swarm.Manager.Inventory;
using Swarm.Manager.Operations.Exec;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Images;

/// <summary>The result of a node that was asked to remove what it does not use.</summary>
/// <param name="Error">Why the node removed nothing, or stopped early. Empty if it succeeded.</param>
public sealed record NodePruned(Node Node, long SpaceReclaimed, string Error);

/// <summary>Removes unused containers, images and build cache from all nodes of the cluster.</summary>
public sealed class ClusterPrune(IObjectStore store, INodeWorkClient client)
{
    /// <summary>Prunes all nodes at once. Images of services are kept on every node, also those that a rollback needs.</summary>
    /// <param name="all">Whether to remove all unused images, not only untagged ones.</param>
    /// <param name="volumes">Whether to remove anonymous volumes too.</param>
    public async Task<IReadOnlyList<NodePruned>> RunAsync(bool all, bool volumes, CancellationToken cancellation)
    {
        var view = store.View;
        var request = new PruneNodeRequest
        {
            All = all,
            Volumes = volumes,
            KeptImages = new DataInventory(view).ImagesOfNodes(),
        };
        return await Task.WhenAll(
            view.Nodes.OrderBy(node => node.Description.Hostname, StringComparer.Ordinal)
                .Select(node => PruneAsync(node, request, cancellation))
        );
    }

    private async Task<NodePruned> PruneAsync(Node node, PruneNodeRequest request, CancellationToken cancellation)
    {
        if (node.Status.State != NodeState.Ready)
        {
            return new NodePruned(node, 0, $"the node is {node.Status.State.ToString().ToLowerInvariant()}");
        }

        try
        {
            var pruned = await client.PruneAsync(TaskExecs.AddressOf(node), node.Id, request, cancellation);
            return new NodePruned(node, pruned.SpaceReclaimed, "");
        }
        catch (RpcFault fault)
        {
            return new NodePruned(node, 0, fault.Message);
        }
    }
}
