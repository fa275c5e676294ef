using System.Globalization;

namespace Swarm.Lab.Containers;

/// <summary>Lets a container's kernel count the messages between its servers and their callers. No packet is copied or changed.</summary>
public static class ContainerCallers
{
    private const string Table = "inet chaos_callers";

    /// <summary>Each message of TCP ends with the flag PSH. A queue sends its data on a connection that the caller has opened.</summary>
    private static readonly string Chains = $$"""
        set tcp_callers { type ipv4_addr . inet_service; flags dynamic; }
        set udp_callers { type ipv4_addr; flags dynamic; }
        set http_callers { type ipv4_addr; flags dynamic; }
        chain request {
            add @tcp_callers { ip saddr . tcp dport counter }
            {{PayloadMatch.RequestRules("/", "add @http_callers { ip saddr }")}}
        }
        chain in {
            type filter hook input priority 100;
            iifname != lo ct direction original tcp flags & psh != 0 jump request
            iifname != lo ct direction original meta l4proto udp add @udp_callers { ip saddr counter }
        }
        chain out {
            type filter hook output priority 100;
            oifname != lo ct direction reply tcp flags & psh != 0 add @tcp_callers { ip daddr . tcp sport counter }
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
    public static IReadOnlyList<ContainerCaller> Read(int pid, IReadOnlyList<int> listening)
    {
        using var space = ContainerFirewall.NamespaceOf(pid);
        var listing = RuleListing.Of(space, Table);
        var http = listing.Elements("http_callers").ToHashSet();

        // An element reads "10.0.1.3 . 80 counter packets 2 bytes 120", and has no port for UDP.
        var tcp = listing.Elements("tcp_callers").Select(Words).Where(words => listening.Contains((int)Number(words[2])));
        return
        [
            .. from words in tcp.Concat(listing.Elements("udp_callers").Select(Words))
            group Number(words[^3]) by words[0] into caller
            select new ContainerCaller(caller.Key, http.Contains(caller.Key), caller.Sum()),
        ];

        static string[] Words(string element) => element.Split(' ');
        static long Number(string word) => long.Parse(word, CultureInfo.InvariantCulture);
    }
}

/// <param name="IsHttp">Whether it has sent a plain HTTP request.</param>
/// <param name="Messages">The number of its requests and their responses.</param>
public sealed record ContainerCaller(string Address, bool IsHttp, long Messages);
