using System.Net;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Floating;

/// <summary>Where a node can hold a floating address.</summary>
/// <param name="Source">The address from which it advertises: its own in the subnet, or the link-local one for IPv6.</param>
internal sealed record FloatingPlace(Link Link, IPAddress Source)
{
    /// <summary>Finds the link whose subnet contains an address.</summary>
    /// <param name="bridge">Name of the default bridge.</param>
    /// <exception cref="NetworkFault">This node cannot hold the address.</exception>
    public static FloatingPlace Find(RouteSocket route, IPAddress address, string bridge)
    {
        var own = OwnAddresses(route);
        if (ConflictOf(own, address) is { } conflict)
        {
            throw Refusal($"the address is its {conflict}");
        }

        var (near, link) = own.Where(one => Subnets.Of(one.Address, one.PrefixLength).Contains(address))
            .OrderByDescending(one => one.PrefixLength)
            .Select(one => (Near: one, Link: route.FindLink(one.LinkIndex)))
            .FirstOrDefault(one => one.Link is { HasNeighbours: true, Name: var name } && name != bridge && !NodeLinks.IsOurs(name));
        if (link is null)
        {
            throw Refusal("it has no Ethernet interface in the subnet");
        }

        if (!link.HasCarrier)
        {
            throw Refusal($"its interface {link.Name} is down");
        }

        var source = address.IsIPv6() ? own.Find(one => one.LinkIndex == link.Index && one.Address.IsIPv6LinkLocal) : near;
        return new FloatingPlace(link, source?.Address ?? throw Refusal($"its interface {link.Name} has no link-local address"));
    }

    /// <summary>Returns what else an address is for this node, such as its "gateway", or <c>null</c> if it is free.</summary>
    public static string? ConflictOf(RouteSocket route, IPAddress address) =>
        ConflictOf(OwnAddresses(route), address) ?? (route.Routes().Any(one => address.Equals(one.Gateway)) ? "gateway" : null);

    private static string? ConflictOf(List<LinkAddress> own, IPAddress address) =>
        own.Any(one => one.Address.Equals(address)) ? "own address"
        : own.Any(one => IsEdge(Subnets.Of(one.Address, one.PrefixLength), address)) ? "network or broadcast address"
        : null;

    /// <summary>Subnets of two addresses have neither (RFC 3021), and IPv6 has no broadcast.</summary>
    private static bool IsEdge(IPNetwork subnet, IPAddress address) =>
        Subnets.Size(subnet.BaseAddress.AddressFamily, subnet.PrefixLength) is var size
        && size > 2
        && (address.Equals(subnet.BaseAddress) || (!subnet.IsIPv6() && address.Equals(Subnets.At(subnet, size - 1))));

    private static List<LinkAddress> OwnAddresses(RouteSocket route) =>
        [.. route.Addresses().Where(one => !FloatingAddresses.IsFloating(one))];

    private static NetworkFault Refusal(string reason) => new(NetworkFaultKind.Refused, reason);
}
