using System.Globalization;
using System.Net;

namespace Swarm.Rpc.Clients;

/// <summary>Parses and formats the host:port addresses of nodes.</summary>
internal static class PeerAddress
{
    /// <summary>The longest DNS name, a colon and a port.</summary>
    public const int MaxLength = 253 + 1 + 5;

    /// <summary>
    /// Returns the endpoint to dial. The default port is 2377; without a host, or with an unspecified address, it is
    /// this host.
    /// </summary>
    /// <exception cref="RpcFault"><see cref="RpcStatus.InvalidArgument"/>: the address is invalid.</exception>
    public static DnsEndPoint ToDial(string address)
    {
        var (host, port) = Split(address);
        return new DnsEndPoint(IsUnspecified(host) ? IPAddress.Loopback.ToString() : host, port);
    }

    /// <summary>
    /// Returns the address of a peer that advertises <paramref name="advertised"/>. An unspecified host is replaced by the
    /// address of the connection.
    /// </summary>
    public static string Resolve(string advertised, IPAddress? connection)
    {
        var (host, port) = Split(advertised);
        if (IsUnspecified(host) && connection is not null)
        {
            host = (connection.IsIPv4MappedToIPv6 ? connection.MapToIPv4() : connection).ToString();
        }

        return Join(host, port);
    }

    public static string Join(string host, int port) => Model.NetworkText.WithPort(host, port);

    private static bool IsUnspecified(string host) =>
        host.Length == 0 || (IPAddress.TryParse(host, out var ip) && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any)));

    private static (string Host, int Port) Split(string address)
    {
        var text = address;
        var port = RpcLimits.DefaultPort;
        var colon = text.LastIndexOf(':');
        var bracket = text.LastIndexOf(']');
        if (colon > bracket && (bracket > 0 || text.IndexOf(':', StringComparison.Ordinal) == colon))
        {
            if (
                !int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out port)
                || port is 0 or > ushort.MaxValue
            )
            {
                throw Invalid(address);
            }

            text = text[..colon];
        }

        text = text.Trim('[', ']');
        return text.Length <= MaxLength && (text.Length == 0 || Uri.CheckHostName(text) != UriHostNameType.Unknown)
            ? (text, port)
            : throw Invalid(address);
    }

    private static RpcFault Invalid(string address) =>
        new(
            RpcStatus.InvalidArgument,
            $"invalid address {(address.Length > MaxLength ? address[..MaxLength] : address)}: expected host:port"
        );
}
