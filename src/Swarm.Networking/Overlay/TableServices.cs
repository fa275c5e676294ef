using System.Net;
using Swarm.Model;
using Swarm.Networking.Ipam;

namespace Swarm.Networking.Overlay;

/// <summary>
/// Reads the services of a table. Results are in the order of keys, so that small changes of tables lead to small
/// changes of rules.
/// </summary>
internal static class TableServices
{
    /// <summary>Returns the endpoints that accept new connections, by service.</summary>
    public static ILookup<string, NetworkEndpoint> Serving(NetworkTable table) =>
        table
            .Endpoints.Values.Where(endpoint => endpoint is { IsServing: true, ServiceId.Length: > 0 })
            .ToLookup(endpoint => endpoint.ServiceId);

    /// <summary>
    /// Returns the backends of each virtual IP: the serving endpoints' addresses of the same family, which may be none.
    /// </summary>
    public static Dictionary<IPAddress, IPAddress[]> BackendsByVirtualIp(NetworkTable? table)
    {
        var virtuals = new Dictionary<IPAddress, IPAddress[]>();
        if (table is null)
        {
            return virtuals;
        }

        var serving = Serving(table);
        foreach (var (id, service) in table.Services)
        {
            foreach (var address in service.VirtualIps.Select(IPAddress.Parse))
            {
                virtuals[address] = [.. serving[id].SelectMany(Addresses).Where(backend => backend.IsIPv6() == address.IsIPv6())];
            }
        }

        return virtuals;
    }

    /// <summary>Returns the addresses of the endpoints that this node has found dead. They may return.</summary>
    public static HashSet<IPAddress> Avoided(NetworkTable table) =>
        [.. table.Endpoints.Values.Where(endpoint => endpoint.IsAvoided).SelectMany(Addresses)];

    public static IEnumerable<IPAddress> Addresses(NetworkEndpoint endpoint) => endpoint.Addresses.Select(IpAddresses.ParseCidr);
}
