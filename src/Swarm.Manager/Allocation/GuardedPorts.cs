using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Manager.Allocation;

/// <summary>Decides which ports of a service obey the firewalls of the nodes: all but those of an earlier version.</summary>
internal static class GuardedPorts
{
    /// <summary>Returns those of <paramref name="ports"/> that are new, or were guarded before.</summary>
    internal static ImmutableArray<PortConfig> After(ServiceEndpoint before, IEnumerable<PortConfig> ports)
    {
        var earlier = before.Ports.Except(before.GuardedPorts).Select(KeyOf).ToHashSet();
        return [.. ports.Where(port => !earlier.Contains(KeyOf(port)))];
    }

    /// <summary>Returns a sentence for each firewall of the nodes that decides about the ports that a specification adds.</summary>
    internal static IEnumerable<string> Notices(IEnumerable<Node> nodes, ServiceSpec spec, ServiceSpec? before)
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
