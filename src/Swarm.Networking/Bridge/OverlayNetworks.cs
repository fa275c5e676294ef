using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Swarm.Model;
using Swarm.Networking.Networks;
using Swarm.Networking.Overlay;

namespace Swarm.Networking.Bridge;

/// <summary>
/// Creates, repairs and removes overlay networks on this node, and watches the namespace that their links are in.
/// </summary>
/// <param name="members">`null` if the options leave the firewall to the user.</param>
/// <param name="requestRepair">Called from any thread when a link of the overlays was deleted; must not block.</param>
internal sealed partial class OverlayNetworks(
    LiveNetworks networks,
    SandboxStore sandboxes,
    SandboxEndpoints endpoints,
    ClusterTables tables,
    PendingNetworks pending,
    OverlayLinks links,
    MemberFilter? members,
    Action requestRepair,
    ILogger logger
) : IDisposable
{
    private NetlinkMonitor? _monitor;

    /// <summary>Creates the pending overlay networks.</summary>
    /// <returns>A fault for each network that could not be created and stays pending.</returns>
    public List<NetworkFault> CreatePending()
    {
        pending.Retain(tables.All.Keys);
        members?.Follow(tables.All.Values);
        var faults = new List<NetworkFault>();
        foreach (var table in pending.Ids.Select(id => tables.All[id]).Where(table => !table.Network.IsNodeLocal))
        {
            try
            {
                Create(table);
                pending.Remove(table.Network.Id);
            }
            catch (Exception error) when (error is NetworkFault or IOException or UnauthorizedAccessException)
            {
                var fault = error as NetworkFault ?? new NetworkFault(NetworkFaultKind.Refused, error.Message, error);
                if (pending.Fail(table.Network, fault.Message, fault.Kind == NetworkFaultKind.Unsupported))
                {
                    LogNotCreated(logger, table.Network.Annotations.Name, fault.Message);
                }

                faults.Add(fault);
            }
        }

        return faults;
    }

    /// <summary>
    /// Takes over the links of an earlier run and creates what is missing. A network that stays pending keeps its bridge, because its
    /// running containers could never be connected again without it.
    /// </summary>
    public void Restore()
    {
        links.Adopt();
        CreatePending();
        foreach (var table in pending.Ids.Select(id => tables.All[id]).Where(table => !table.Network.IsNodeLocal))
        {
            if (links.KeepBridge(tables.NodeId, table) is { } link)
            {
                Add(table, link);
            }
        }

        Trim();
    }

    /// <summary>Returns whether <see cref="Restore"/> has kept the bridge of a network that is still pending.</summary>
    public bool IsKept(string id) => links.Find(id) is { IsOnlyBridge: true };

    /// <summary>Deletes forwarding entries that the tables no longer name.</summary>
    public void Trim()
    {
        foreach (var table in tables.All.Values)
        {
            links.Trim(tables.NodeId, table);
        }
    }

    /// <summary>Removes a network that no container is connected to.</summary>
    public void Remove(string id)
    {
        networks.Remove(id);
        pending.Remove(id);
        if (links.Remove(id))
        {
            Leave();
        }
    }

    /// <summary>Creates networks again whose links another program deleted.</summary>
    /// <returns>Whether the ingress network was one of them.</returns>
    public bool Repair()
    {
        members?.Repair();
        var broken = tables.All.Values.Where(IsBroken).ToList();
        foreach (var table in broken)
        {
            LogRepairing(logger, table.Network.Annotations.Name);
            pending.Add(table.Network.Id);
        }

        CreatePending();
        return broken.Exists(table => table.Network.Ingress);
    }

    /// <summary>Starts or stops the monitor, which exists as long as the overlays' namespace.</summary>
    public void Watch()
    {
        if (!links.HasNamespace)
        {
            StopWatching();
        }
        else
        {
            _monitor ??= new NetlinkMonitor(links.Namespace, requestRepair);
        }
    }

    /// <summary>Deletes the namespace of the overlays with all links in it.</summary>
    public void Leave()
    {
        StopWatching(); // the monitor's sockets would keep the namespace alive
        links.Leave();
    }

    /// <summary>Like <see cref="Leave"/>, for a node that still has tables.</summary>
    public void Teardown()
    {
        Leave();
        members?.Follow([]);
    }

    public void Dispose() => StopWatching();

    private void StopWatching()
    {
        _monitor?.Dispose();
        _monitor = null;
    }

    private bool IsBroken(NetworkTable table) => links.Find(table.Network.Id) is { IsOnlyBridge: false } link && !links.IsComplete(link);

    private void Create(NetworkTable table)
    {
        var before = links.Find(table.Network.Id);
        var link = links.Put(tables.NodeId, table);
        Add(table, link);
        if (before == link)
        {
            return;
        }

        foreach (var endpoint in sandboxes.EndpointsOn(table.Network.Id))
        {
            endpoints.TryReattach(endpoint);
        }
    }

    private void Add(NetworkTable table, OverlayLink link)
    {
        var record = OverlayRecord.Of(table);
        networks.Add(
            new LiveNetwork(
                record,
                BridgeSettings.Read(record.Id, ImmutableSortedDictionary<string, string>.Empty),
                new BridgeLink(link.Name, link.Index, link.Tunnel.Mtu, HasBridgeNetfilter: false),
                links.Route
            )
        );
    }
}
