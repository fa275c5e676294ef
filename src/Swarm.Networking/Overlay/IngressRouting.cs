using System.Net;
using System.Net.Sockets;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Overlay;

/// <summary>Sends marked packets to the routing table of the ingress network, and keeps all others out of it.</summary>
internal sealed class IngressRouting(RouteSocket route, IngressRules rules)
{
    private const int UsualPriority = 900;

    /// <summary>A rule without a priority goes in front of the first one. Stay above this, so that there is room for such rules.</summary>
    private const int LowestPriority = 8;

    /// <summary>A kernel that was started with ipv6.disable=1 refuses rules of that family.</summary>
    private static readonly bool[] Families = Socket.OSSupportsIPv6 ? [false, true] : [false];

    /// <summary>Writes the routing rules in front of those of other programs. Those of wg-quick, for example, take every packet.</summary>
    public void PutRules()
    {
        foreach (var ipv6 in Families)
        {
            var all = route.Rules(ipv6);
            var others = all.Where(rule => rule.Mask != IngressRules.Mask && rule.Priority > LowestPriority);
            var priority = others.Select(rule => rule.Priority - 1).Append(UsualPriority).Min();
            var wanted = new MarkRule(ipv6, priority, rules.Mark, IngressRules.Mask, rules.RoutingTable) { IsOfKernel = true };
            if (!all.Contains(wanted))
            {
                route.Put([], [wanted]);
            }

            // A deletion takes the first rule that matches, which is the older one.
            route.Remove([], [.. all.Where(rule => IsOwn(rule) && rule != wanted)]);
        }
    }

    public void RemoveRules() => route.Remove([], [.. Families.SelectMany(route.Rules).Where(IsOwn)]);

    /// <summary>
    /// Makes the node's IPv4 addresses on the ingress network local only for marked packets, because a machine on the host's own
    /// network may have the same address.
    /// </summary>
    public void Hide(IEnumerable<IPAddress> own, int linkIndex)
    {
        foreach (var address in own.Where(address => address.AddressFamily == AddressFamily.InterNetwork))
        {
            route.MoveLocalRoute(address, linkIndex, rules.RoutingTable);
        }
    }

    private bool IsOwn(MarkRule rule) => rule.Table == rules.RoutingTable && rule.Mark == rules.Mark;
}
