using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Swarm.Daemon.State;
using Swarm.Model;
using Swarm.Networking.Netlink;

namespace Swarm.Daemon.Networks;

/// <summary>Reads the networks of this machine, which the cluster's networks must fit.</summary>
internal static class NodeSubnets
{
    /// <summary>The most subnets that a node reports. A router may have a million routes, so the widest count.</summary>
    private const int MaxSubnets = 128;

    /// <summary>Wider routes, such as a VPN's 0.0.0.0/1, stand for a default route.</summary>
    private const int MinPrefix = 8;

    /// <summary>Returns the destinations of the machine's IPv4 routes, which include the subnets of its links.</summary>
    /// <param name="exceptLink">Name of a link whose routes are left out.</param>
    internal static ImmutableArray<string> Read(string? exceptLink = null)
    {
        using var route = new RouteSocket();
        var except = exceptLink is null ? null : route.FindLink(exceptLink);
        var subnets = route
            .Routes()
            .Where(found => found.OutputLinkIndex != except?.Index)
            .Select(found => found.Destination)
            .OfType<IPNetwork>()
            .Where(subnet => subnet is { PrefixLength: >= MinPrefix, BaseAddress.AddressFamily: AddressFamily.InterNetwork });
        return [.. subnets.Distinct().OrderBy(subnet => subnet.PrefixLength).Take(MaxSubnets).Select(subnet => subnet.ToString())];
    }

    /// <summary>Adds the subnets, and the MTU of the link that carries the overlay networks.</summary>
    internal static NodeDescription In(NodeDescription description, NodeRecord record)
    {
        using var route = new RouteSocket();
        if (!IPAddress.TryParse(NodeAddresses.DataPath(record.DataPathAddress), out var underlay))
        {
            underlay = IPEndPoint.Parse(record.AdvertiseAddress).Address;
        }

        var index = route.Addresses().FirstOrDefault(found => found.Address.Equals(underlay))?.LinkIndex;
        var link = index is null ? null : route.FindLink(index.Value);
        return description with { Subnets = Read(), Mtu = link?.Mtu ?? 0 };
    }
}
