using Swarm.Manager.Membership;
using Swarm.Manager.Membership.Certificates;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Operations.Backup;

/// <summary>
/// Turns the state of a removed node into another cluster, which shares no nodes, CA or floating addresses with the original.
/// </summary>
public static class ClusterSeparation
{
    /// <param name="survivor">The node's identity in the new cluster.</param>
    public static StoreTransaction Transaction(StoreView view, NodeIdentity survivor, RootCertificate root)
    {
        var original = ClusterRecovery.ClusterOf(view);
        var separate = original with
        {
            Id = survivor.ClusterId,
            Meta = new(),
            RootCa = ClusterFounding.RecordOf(root, original.Spec),
            Spec = original.Spec with { ExternalCas = [] },
            Proxy = original.Proxy is { } proxy ? proxy with { FloatingAddresses = [] } : null,
        };
        var transaction = new StoreTransaction().Delete(original).Create(separate);
        foreach (var node in view.Nodes.Where(node => node.Id != survivor.NodeId))
        {
            transaction.Delete(node);
        }

        foreach (var network in view.Networks.Where(network => network.Keys is not null))
        {
            transaction.Update(RestoredRecords.WithNewKeys(network, view.Now));
        }

        return transaction;
    }
}
