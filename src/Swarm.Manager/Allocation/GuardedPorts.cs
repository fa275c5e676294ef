using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Manager.Allocation;

/// <summary>Decides which ports of a service obey the firewalls of the nodes: all but those of an earlier version.</summary>
public static class GuardedPorts
{
    /// <summary>Returns those of <paramref name="ports"/> that the service has not had since an earlier version.</summary>
    internal static ImmutableArray<PortConfig> Among(IEnumerable<PortConfig> ports, Service service)
    {
        var earlier = (service.EarlierPorts ?? service.Endpoint.Ports).Select(KeyOf).ToHashSet();
        return [.. ports.Where(port => !earlier.Contains(KeyOf(port)))];
    }

    /// <summary>Returns the service with a new endpoint. A port that is removed, or limited to some clients, loses its exception.</summary>
    internal static Service WithEndpoint(Service service, ServiceEndpoint endpoint)
    {
        if (service.EarlierPorts is null && endpoint.Ports.IsEmpty)
        {
            return service with { Endpoint = endpoint };
        }

        var isLimited = AccessLabels.PortClientsOf(service.Spec) is not null;
        return service with
        {
            Endpoint = endpoint,
            EarlierPorts = isLimited ? [] : [.. endpoint.Ports.Except(Among(endpoint.Ports, service))],
        };
    }

    /// <summary>Returns a sentence for each firewall of the nodes that decides about the ports that a specification adds.</summary>
    public static IEnumerable<string> Notices(IEnumerable<Node> nodes, ServiceSpec spec, ServiceSpec? before)
    {
        var added = Unlimited(spec).Select(KeyOf).Except(Unlimited(before).Select(KeyOf)).Select(TextOf).Distinct().ToList();
        return from node in added.Count > 0 ? nodes : []
            where node.Description.Firewall is not null
            orderby node.Description.Hostname
            group node.Description.Hostname by node.Description.Firewall into hosts
            select hosts.Key!.Notice(string.Join(", ", hosts), added);
    }

    private static IEnumerable<PortConfig> Unlimited(ServiceSpec? spec) =>
        spec is null || AccessLabels.PortClientsOf(spec) is not null
            ? []
            : (spec.Endpoint?.Ports ?? []).Where(port => !Entrance.IsLoopback(spec, port));

    /// <summary>A port stays the same when it gets another name or target. One that its node chooses has only its target.</summary>
    private static PortConfig KeyOf(PortConfig port) => port with { Name = "", TargetPort = port.PublishedPort == 0 ? port.TargetPort : 0 };

    private static string TextOf(PortConfig port) =>
        $"{(port.PublishedPort == 0 ? "PORT" : port.PublishedPort)}/{port.Protocol.ToString().ToLowerInvariant()}";
}
