using System.Net;
using System.Net.Sockets;

namespace Swarm.Security.Strangers;

/// <summary>Names the client at an IP address.</summary>
public static class ClientAddress
{
    /// <summary>One machine or household chooses the last 64 bits of its IPv6 addresses freely (RFC 4291, section 2.5.1).</summary>
    private const int PrefixBytes = 8;

    /// <summary>Returns the address as people write it: a socket of both families reports IPv4 as ::ffff:a.b.c.d.</summary>
    public static string Text(IPAddress? address) => address is { IsIPv4MappedToIPv6: true } ? $"{address.MapToIPv4()}" : $"{address}";

    /// <summary>Returns what limits apply to: an IPv4 address, or the /64 network of an IPv6 address.</summary>
    public static string Key(IPAddress? address) =>
        address is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false }
            ? Convert.ToHexString(address.GetAddressBytes(), 0, PrefixBytes)
            : Text(address);
}
