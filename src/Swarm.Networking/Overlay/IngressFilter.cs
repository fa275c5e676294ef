using System.Collections.Immutable;
using System.Net;
using Swarm.Model;
using Swarm.Networking.Nftables;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Overlay;

/// <summary>
/// Keeps the tasks on the ingress network from reaching each other. A task there accepts connections only from nodes and at its published
/// or site ports, and opens none. Works in the calling thread's namespace.
/// </summary>
internal static class IngressFilter
{
    /// <summary>No program can listen at this port of TCP. Nodes may connect to it, to learn whether the task's kernel answers.</summary>
    public const int ProbePort = 0;

    private const string Table = "swarm_ingress_filter",
        Ports = "ports",
        Arrive = "arrive",
        Depart = "depart";

    /// <summary>Returns the open ports of each task's address. Tasks whose ports the table does not tell are left out.</summary>
    public static Dictionary<IPAddress, ImmutableArray<PortConfig>> OpenPorts(NetworkTable table)
    {
        var open = new Dictionary<IPAddress, ImmutableArray<PortConfig>>();
        foreach (var endpoint in table.Endpoints.Values)
        {
            if (table.Services.GetValueOrDefault(endpoint.ServiceId) is { OpenPorts.IsEmpty: false } service)
            {
                var ofRevision = new PortConfig { TargetPort = endpoint.Route?.Port ?? 0 };
                var ports =
                    endpoint.Route is null || service.OpenPorts.Contains(ofRevision)
                        ? service.OpenPorts
                        : service.OpenPorts.Add(ofRevision);
                foreach (var address in TableServices.Addresses(endpoint))
                {
                    open[address] = ports;
                }
            }
        }

        return open;
    }

    /// <summary>Replaces all rules.</summary>
    /// <param name="ports">Empty if they are not known. Nodes then reach all ports.</param>
    public static void Create(string link, ImmutableArray<PortConfig> ports)
    {
        // The rules run before a task translates addresses itself, and so cover what it would forward.
        var batch = new RuleBatch(FamilyInetTables, Table)
            .Recreate()
            .Chain(Arrive, "filter", HookPreRouting, PriorityMangle + 1)
            .Chain(Depart, "filter", HookLocalOut, PriorityFilter)
            .Rule(Arrive, rule => ReturnPath.IsMarked(rule.IsFromLink(link).IsNew(), not: true).Drop())
            .Rule(Depart, rule => rule.IsToLink(link).IsNew().Unreachable());
        if (!ports.IsEmpty)
        {
            // A task with CAP_NET_RAW can send frames with the hardware address of a node.
            var keys = ports
                .Append(new PortConfig { TargetPort = ProbePort })
                .Select(port => new IngressPort($"{port.Protocol}".ToLowerInvariant(), port.TargetPort, IPv6: false))
                .Distinct();
            batch
                .Set(Ports, new SetShape(SetShape.Pair(SetShape.Protocol, SetShape.Port), 2 * sizeof(int)), 1)
                .Add(Ports, keys.Select(port => new SetElement(IngressRules.Key(port))))
                .Rule(Arrive, rule => rule.IsFromLink(link).IsNew().LoadPort().IsNotIn(Ports, RuleExpressions.FirstWord).Drop());
        }

        batch.Apply("filter the ingress network");
    }
}
