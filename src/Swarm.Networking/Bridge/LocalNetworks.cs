using Microsoft.Extensions.Logging;
using Swarm.Networking.Netlink;
using Swarm.Networking.Networks;

namespace Swarm.Networking.Bridge;

/// <summary>
/// Creates and removes this node's own networks: bridges and macvlan networks. A network exists from the moment its
/// file is written; the next start finishes what a crash interrupts.
/// </summary>
internal sealed partial class LocalNetworks(
    LiveNetworks networks,
    SandboxStore sandboxes,
    NetworkPlanner planner,
    NetworkFiles files,
    HostLinks links,
    HostFirewall firewall,
    ServiceIngress ingress,
    ILogger logger
)
{
    /// <param name="isForOverlays">Creates the gateway bridge of overlay networks.</param>
    /// <param name="clusterId">The network's id in the cluster, or `null` for a network of this node.</param>
    /// <exception cref="NetworkFault">The request is invalid, or the host cannot provide the network.</exception>
    public async Task<NetworkRecord> CreateAsync(NetworkSpec spec, bool isForOverlays = false, string? clusterId = null)
    {
        var record = planner.Plan(spec, networks.Records.Values, clusterId) with { IsForOverlays = isForOverlays };
        if (record.ConfigOnly)
        {
            files.Save(record);
            networks.SetRecord(record);
            return record;
        }

        record = record with { LinkIsTheHosts = links.HasLinkOf(record) };
        files.Save(record);
        try
        {
            var network = Start(record);
            if (record.IsMacvlan)
            {
                links.ProbeMacvlan(network);
            }

            await firewall.ReloadAsync(CancellationToken.None);
            ingress.Update(); // other nodes have no route to the new subnet: its clients are masqueraded
            return record;
        }
        catch (Exception error)
        {
            LogNotCreated(logger, record.Name, error.Message);
            await DeleteAsync(record);
            throw;
        }
    }

    /// <exception cref="NetworkFault">The network is predefined, belongs to the cluster, or is in use.</exception>
    public async Task<NetworkRecord> RemoveAsync(string nameOrId)
    {
        var record = NetworkLookup.Get(networks.Records, nameOrId);
        if (record.IsOverlay || record.IsOfCluster)
        {
            throw new NetworkFault(
                NetworkFaultKind.Forbidden,
                $"network {record.Name} belongs to the cluster and can only be removed by a manager"
            );
        }

        if (record.IsPredefined)
        {
            throw new NetworkFault(NetworkFaultKind.Forbidden, $"{record.Name} is a pre-defined network and cannot be removed");
        }

        if (record.ConfigOnly)
        {
            RemoveConfiguration(record);
            return record;
        }

        var members = sandboxes
            .On(record.Id)
            .Select(sandbox => $"name:\"{sandbox.Name}\" id:\"{sandbox.On(record.Id)!.EndpointId[..12]}\"")
            .ToList();
        if (members.Count > 0)
        {
            throw new NetworkFault(
                NetworkFaultKind.Forbidden,
                $"error while removing network: network {record.Name} has active endpoints ({string.Join(", ", members)})"
            );
        }

        await DeleteAsync(record);
        return record;
    }

    /// <summary>Deletes a network and its links. Idempotent: the file is deleted last.</summary>
    public async Task DeleteAsync(NetworkRecord record)
    {
        networks.Remove(record.Id);
        await firewall.ReloadAsync(CancellationToken.None);
        if (!record.LinkIsTheHosts && !TryHandOverParent(record))
        {
            links.Delete(record);
        }

        files.Delete(record.Id);
    }

    /// <summary>
    /// Loads the records of an earlier run's networks, without starting them, and adds the predefined ones.
    /// </summary>
    /// <returns>The loaded records.</returns>
    public IReadOnlyList<NetworkRecord> Load(IEnumerable<NetworkRecord> predefined)
    {
        var loaded = files.Load();
        networks.SetRecords([.. loaded, .. predefined]);
        return loaded;
    }

    public void StartDefault(NetworkRecord record)
    {
        var network = Start(record);
        var options = record.Options.SetItem(BridgeSettings.MtuOption, $"{network.Link.Mtu}");
        networks.SetRecord(record with { Options = options });
    }

    /// <summary>
    /// Starts a network of an earlier run. A macvlan network's parent may be missing until a container joins.
    /// </summary>
    public void Restart(NetworkRecord record)
    {
        try
        {
            Start(record);
        }
        catch (Exception error) when (record.IsMacvlan && error is NetworkFault or NetlinkException)
        {
            LogNotCreated(logger, record.Name, error.Message);
            networks.Add(links.WithoutParent(record));
        }
    }

    /// <summary>Deletes the links of all networks of this node, except links that existed before.</summary>
    public void DeleteLinks()
    {
        foreach (var network in networks.All.Where(network => network.Record is { LinkIsTheHosts: false, IsOverlay: false }))
        {
            links.Delete(network.Record);
        }
    }

    private LiveNetwork Start(NetworkRecord record)
    {
        var network = links.Ensure(record);
        networks.Add(network);
        return network;
    }

    private void RemoveConfiguration(NetworkRecord record)
    {
        if (networks.Records.Values.Any(other => other.ConfigFrom == record.Name))
        {
            throw new NetworkFault(NetworkFaultKind.Forbidden, $"configuration network \"{record.Name}\" is in use");
        }

        networks.Remove(record.Id);
        files.Delete(record.Id);
    }

    /// <summary>
    /// Hands over a macvlan parent that was created for the network to another network that uses it, which deletes it
    /// later. Returns false if no other network uses it.
    /// </summary>
    private bool TryHandOverParent(NetworkRecord record)
    {
        if (!record.IsMacvlan)
        {
            return false;
        }

        var parent = MacvlanParent.SettingsOf(record).Parent;
        var heir = networks.All.FirstOrDefault(other => other.Record.IsMacvlan && MacvlanParent.SettingsOf(other.Record).Parent == parent);
        if (heir is null)
        {
            return false;
        }

        var inherited = heir.Record with { LinkIsTheHosts = false };
        files.Save(inherited);
        networks.Add(new LiveNetwork(inherited, heir));
        return true;
    }
}
