using System.Net;
using Swarm.Model;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Overlay;

/// <summary>Lists the forwarding and neighbour entries that a network's table requires on its VXLAN link.</summary>
internal static class TunnelEntries
{
    public static IEnumerable<LinkEntry> Of(string nodeId, NetworkTable table, int tunnelIndex)
    {
        var members = table
            .Endpoints.Values.Select(endpoint => (Node: endpoint.NodeId, endpoint.Addresses))
            .Concat(table.Peers.Select(peer => (Node: peer.Key, peer.Value.Addresses)));
        foreach (var (node, cidrs) in members)
        {
            if (node == nodeId || cidrs.Length == 0 || table.Peers.GetValueOrDefault(node) is not { Underlay.Length: > 0 } peer)
            {
                continue;
            }

            var addresses = cidrs.Select(IpAddresses.ParseCidr).ToList();
            var mac = MacAddresses.Of(addresses[0]);
            yield return new LinkEntry(LinkEntryKind.Tunnel, tunnelIndex, mac, IPAddress.Parse(peer.Underlay));
            yield return new LinkEntry(LinkEntryKind.Port, tunnelIndex, mac, null);
            foreach (var address in addresses)
            {
                yield return new LinkEntry(LinkEntryKind.Neighbour, tunnelIndex, mac, address);
            }
        }

        // The host answers no ARP request for its address on the ingress network, because such a request has no mark.
        if (IngressPorts.Own(nodeId, table) is [var own, ..] && !own.IsIPv6())
        {
            yield return new LinkEntry(LinkEntryKind.Neighbour, tunnelIndex, MacAddresses.Of(own), own);
        }
    }
}
