using System.Collections.Immutable;
using Swarm.Agent;
using Swarm.Model;
using Swarm.Networking;
using Swarm.Networking.Bridge;
using Swarm.Rpc.Dispatch;

namespace Swarm.Daemon.Networks;

/// <summary>Adapts this node's networks to the agent's interface for cluster networks.</summary>
internal sealed class NodeOverlays(BridgeNetworks networks, LocalAttachments attachments) : INodeNetworks
{
    public ImmutableDictionary<string, NetworkTable> Tables => networks.Tables;

    public ImmutableDictionary<string, string> Unsupported => networks.Unsupported;

    public ImmutableDictionary<string, string> Failed => networks.Failed;

    public ImmutableArray<ContainerAttachment> Attachments => attachments.Reported;

    public Task<ImmutableArray<string>> GetDifferencesAsync(string networkId, CancellationToken cancellation) =>
        networks.FaultsAsync(networkId, cancellation);

    public async Task ApplyAsync(string nodeId, ImmutableDictionary<string, NetworkTable> tables, CancellationToken cancellation)
    {
        try
        {
            await networks.ApplyAsync(nodeId, tables, cancellation);
        }
        catch (NetworkFault fault) when (networks.Failed is { IsEmpty: false } failed && failed.ContainsValue(fault.Message))
        {
            throw new NetworksIncompleteException(failed, fault);
        }
        finally
        {
            // Only a node that leaves the cluster has no tables. Its attachments belonged to that cluster.
            if (tables.IsEmpty)
            {
                attachments.Retain(new HashSet<string>());
            }
        }
    }
}
