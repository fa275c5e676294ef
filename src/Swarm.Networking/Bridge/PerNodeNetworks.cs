using Microsoft.Extensions.Logging;
using Swarm.Model;
using Swarm.Networking.Overlay;

namespace Swarm.Networking.Bridge;

/// <summary>
/// Creates and removes the cluster's networks that exist separately on every node, such as macvlan networks.
/// </summary>
internal sealed partial class PerNodeNetworks(
    LiveNetworks networks,
    LocalNetworks local,
    ClusterTables tables,
    PendingNetworks pending,
    ILogger logger
)
{
    /// <summary>Creates the pending networks of this kind.</summary>
    /// <returns>A fault for each network that could not be created and stays pending.</returns>
    public async Task<List<NetworkFault>> CreatePendingAsync()
    {
        var faults = new List<NetworkFault>();
        foreach (var network in pending.Ids.Select(id => tables.All[id].Network).Where(network => network.IsNodeLocal))
        {
            try
            {
                if (!networks.Records.ContainsKey(network.Id))
                {
                    await local.CreateAsync(PerNodeNetworkSpec.Of(network), clusterId: network.Id);
                }

                pending.Remove(network.Id);
            }
            catch (Exception error) when (error is NetworkFault or IOException)
            {
                var fault = error as NetworkFault ?? Refusal(network, error);

                // Another node may have the link that is missing here, so the task is rejected.
                if (pending.Fail(network, fault.Message, isUnsupported: true))
                {
                    LogNotCreated(logger, network.Annotations.Name, fault.Message);
                }

                faults.Add(fault);
            }
        }

        return faults;
    }

    /// <summary>Networks that an earlier run created have been started with the node's own networks.</summary>
    public void Restore()
    {
        foreach (var id in pending.Ids.Where(id => tables.All[id].Network.IsNodeLocal && networks.Records.ContainsKey(id)))
        {
            pending.Remove(id);
        }
    }

    /// <summary>Returns the networks of this kind that have no table, as a crash leaves them.</summary>
    public IReadOnlyList<string> FindStrays() =>
        [.. networks.Records.Values.Where(record => record.IsOfCluster && tables.Find(record.Id) is null).Select(record => record.Id)];

    /// <returns>False if the network is of another kind.</returns>
    public async Task<bool> TryRemoveAsync(string id)
    {
        if (networks.Records.GetValueOrDefault(id) is not { IsOfCluster: true } record)
        {
            return false;
        }

        pending.Remove(id);
        await local.DeleteAsync(record);
        return true;
    }

    private static NetworkFault Refusal(Network network, Exception error) =>
        new(NetworkFaultKind.Refused, $"cannot create network {network.Annotations.Name} on this node: {error.Message}", error);
}
