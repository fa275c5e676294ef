using System.Net;
using System.Net.Sockets;
using Swarm.Model;
using Swarm.Networking.Firewalls;
using Swarm.Networking.Ipam;
using Swarm.Networking.Ports;

namespace Swarm.Networking.Overlay;

/// <summary>A port of a service that every node publishes.</summary>
/// <param name="Protocol">tcp, udp or sctp.</param>
internal readonly record struct IngressPort(string Protocol, int Number, bool IPv6);

/// <summary>The backends of a published port: addresses of one family. Empty while no task is running.</summary>
internal sealed record IngressTarget(int Port, IPAddress[] Backends)
{
    /// <summary>The networks of the clients that may connect, separated by commas, or <c>null</c> for all.</summary>
    public string? Clients { get; init; }

    /// <summary>Whether the host's firewall must admit its clients.</summary>
    public bool IsGuarded { get; init; }

    public IPNetwork[] AllowedClients =>
        Array.ConvertAll((Clients ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries), IPNetwork.Parse);

    public bool Equals(IngressTarget? other) =>
        other is not null
        && (Port, Clients, IsGuarded) == (other.Port, other.Clients, other.IsGuarded)
        && Backends.SequenceEqual(other.Backends);

    public override int GetHashCode() => HashCode.Combine(Port, Backends.Length);
}

/// <summary>Reads published ports from the table of the ingress network.</summary>
internal static class IngressPorts
{
    public static Dictionary<IngressPort, IngressTarget> Of(string nodeId, NetworkTable table, IEnumerable<string> serviceIds)
    {
        var ports = new Dictionary<IngressPort, IngressTarget>();
        var serving = TableServices.Serving(table);
        var families = table.Network.Pools.Select(pool => IPNetwork.Parse(pool.Subnet).IsIPv6()).Distinct().ToList();
        foreach (var id in serviceIds.Where(table.Services.ContainsKey))
        {
            var service = table.Services[id];
            var all = serving[id].ToList();
            var local = service.LocalFirst ? all.Where(endpoint => endpoint.NodeId == nodeId).ToList() : [];
            var chosen = (local.Count > 0 ? local : all).SelectMany(TableServices.Addresses).ToList();
            var clients = service.LimitedPorts.IsEmpty ? null : string.Join(',', service.AllowedClients);
            var published = service.Ports.Concat(service.LimitedPorts);
            foreach (var port in published.Where(port => port is { PublishMode: PublishMode.Ingress, PublishedPort: > 0 }))
            {
                foreach (var ipv6 in families)
                {
                    ports[new IngressPort(port.Protocol.ToString().ToLowerInvariant(), port.PublishedPort, ipv6)] = new IngressTarget(
                        port.TargetPort,
                        [.. chosen.Where(address => address.IsIPv6() == ipv6)]
                    )
                    {
                        Clients = clients,
                        IsGuarded = service.GuardedPorts.Contains(port),
                    };
                }
            }
        }

        return ports;
    }

    public static IEnumerable<GuardedPort> Guarded(Dictionary<IngressPort, IngressTarget> ports) =>
        ports.Where(pair => pair.Value.IsGuarded).Select(pair => new GuardedPort(pair.Key.Protocol, pair.Key.Number, pair.Key.IPv6));

    /// <summary>Returns each backend of each port.</summary>
    public static List<PortForward> Forwards(IEnumerable<KeyValuePair<IngressPort, IngressTarget>> ports) =>
        [
            .. from pair in ports
            from backend in pair.Value.Backends
            select new PortForward(new PortMapping(pair.Key.Protocol, pair.Value.Port, null, pair.Key.Number), backend),
        ];

    /// <summary>Returns the node's own addresses on the network, from which it connects to backends.</summary>
    public static IReadOnlyList<IPAddress> Own(string nodeId, NetworkTable table) =>
        table.Peers.GetValueOrDefault(nodeId) is { } self ? [.. self.Addresses.Select(IpAddresses.ParseCidr)] : [];
}
