using System.Globalization;

namespace Swarm.Lab.Containers;

/// <summary>Lets a container's kernel note the addresses that exchange data with its servers. No packet is copied or changed.</summary>
public static class ContainerCallers
{
    private const string Table = "inet chaos_callers";

    /// <summary>Each message of TCP ends with the flag PSH. A queue sends its data on a connection that the caller has opened.</summary>
    private static readonly string Chains = $$"""
        set tcp_callers { type ipv4_addr . inet_service; flags dynamic; }
        set udp_callers { type ipv4_addr; flags dynamic; }
        set http_callers { type ipv4_addr; flags dynamic; }
        chain request {
            add @tcp_callers { ip saddr . tcp dport }
            {{PayloadMatch.RequestRules("/", "add @http_callers { ip saddr }")}}
        }
        chain in {
            type filter hook input priority 100;
            iifname != lo ct direction original tcp flags & psh != 0 jump request
            iifname != lo ct direction original meta l4proto udp add @udp_callers { ip saddr }
        }
        chain out {
            type filter hook output priority 100;
            oifname != lo ct direction reply tcp flags & psh != 0 add @tcp_callers { ip daddr . tcp sport }
        }
        """;

    /// <param name="pid">A process of the container.</param>
    /// <exception cref="IOException">The container has ended, or the kernel refuses.</exception>
    public static async Task WatchAsync(int pid, CancellationToken cancellation)
    {
        using var space = ContainerFirewall.NamespaceOf(pid);
        await ContainerFirewall.ReplaceAsync(space, Table, Chains, cancellation);
    }

    /// <summary>Returns the callers since <see cref="WatchAsync"/>.</summary>
    /// <param name="listening">Its TCP ports. After a fault, the kernel can take a late response for the start of a connection.</param>
    /// <exception cref="IOException">The container has ended.</exception>
    public static IReadOnlyList<(string Address, bool IsHttp)> Read(int pid, IReadOnlyList<int> listening)
    {
        using var space = ContainerFirewall.NamespaceOf(pid);
        var listing = RuleListing.Of(space, Table);
        var http = listing.Elements("http_callers").ToHashSet();
        var tcp =
            from element in listing.Elements("tcp_callers")
            let parts = element.Split(" . ")
            where listening.Contains(int.Parse(parts[1], CultureInfo.InvariantCulture))
            select parts[0];
        return [.. tcp.Union(listing.Elements("udp_callers")).Select(address => (address, http.Contains(address)))];
    }
}
