using System.Globalization;
using System.Net;

namespace Swarm.Model;

/// <summary>An IP address or network as users write it.</summary>
public static class NetworkText
{
    /// <summary>Returns the network in CIDR notation, or <c>null</c> if the text is no address and no network.</summary>
    public static string? TryRead(string? text)
    {
        if (text?.Split('/') is not [var first, .. var length] || !IPAddress.TryParse(first, out var address))
        {
            return null;
        }

        // .NET also reads "10" and "10.1" as addresses.
        var isPlain = first.Contains(':', StringComparison.Ordinal) ? !address.IsIPv4MappedToIPv6 : $"{address}" == first;
        var cidr = length is [] ? $"{address}/{address.GetAddressBytes().Length * 8}" : text;
        return isPlain && IPNetwork.TryParse(cidr, out var network) ? $"{network}" : null;
    }

    /// <summary>Returns HOST:PORT, with an IPv6 address in brackets.</summary>
    public static string WithPort(string host, int port) =>
        string.Create(CultureInfo.InvariantCulture, $"{(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:{port}");
}
