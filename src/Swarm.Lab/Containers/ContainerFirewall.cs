using System.Globalization;
using System.Net;
using System.Text;
using Swarm.Linux;
using Swarm.Networking.Netlink;
using Swarm.Networking.Nftables;

namespace Swarm.Lab.Containers;

/// <summary>Breaks connections of one container with rules in its own network namespace. They disappear with the container.</summary>
public sealed class ContainerFirewall : IDisposable
{
    /// <summary>Before the translation of virtual addresses and of the name server's port (-100).</summary>
    internal const string Early = "priority -150";

    /// <summary>Bytes between the start of a UDP packet and the first name of a DNS question: both headers.</summary>
    private const int NameOffset = 8 + 12;

    /// <summary>The mark of packets that are to be lost, their routing table, and the priority of its rule, which is first.</summary>
    private const int Lost = 700;

    private ContainerFirewall(NetworkNamespace space, string table) => (Namespace, Table) = (space, "inet " + table);

    internal NetworkNamespace Namespace { get; }

    private string Table { get; }

    /// <param name="pid">A process of the container.</param>
    /// <exception cref="IOException">The container has ended.</exception>
    public static ContainerFirewall Open(int pid) => Open(pid, "chaos");

    /// <inheritdoc cref="Open(int)"/>
    /// <param name="table">The name of its nftables table. The rules of different tables add up.</param>
    public static ContainerFirewall Open(int pid, string table) => new(NamespaceOf(pid), table);

    /// <summary>Replaces the rules.</summary>
    /// <param name="chains">The chains of the table, as <see cref="Cut"/> and others return them.</param>
    /// <exception cref="IOException">The kernel refuses the rules.</exception>
    public Task SetAsync(string chains, CancellationToken cancellation)
    {
        // All tables share this route. It stays, and has no effect without their marks.
        using var route = RouteSocket.In(Namespace);
        route.Put(
            [new TableRoute(Lost, new IPNetwork(IPAddress.Any, 0), Gateway: null, route.FindLink("lo")!.Index)],
            [new MarkRule(IPv6: false, Priority: Lost, Mark: Lost, Mask: -1, Table: Lost)]
        );
        return ReplaceAsync(Namespace, Table, chains, cancellation);
    }

    public Task ClearAsync(CancellationToken cancellation) => ApplyAsync(Namespace, $"table {Table}\ndelete table {Table}\n", cancellation);

    /// <summary>Returns the number of packets that the rules have hit.</summary>
    /// <exception cref="IOException">There are no rules.</exception>
    public long CountPackets() => List().Packets;

    public void Dispose() => Namespace.Dispose();

    /// <summary>Drops all packets to and from the addresses.</summary>
    public static string Cut(IReadOnlyList<string> addresses)
    {
        var set = $"{{ {string.Join(", ", addresses)} }}";
        return $$"""
            {{LoseOutgoing("ip daddr " + set)}}
            chain in { type filter hook input {{Early}}; ip saddr {{set}} counter drop; }
            """;
    }

    /// <summary>Answers every packet to a port with a reset.</summary>
    /// <param name="port">Zero for all at which the container is called from outside.</param>
    /// <param name="callers">Their addresses. Empty for all.</param>
    public static string Refuse(int port, IReadOnlyList<string> callers)
    {
        var from = port > 0 && callers.Count == 0 ? "" : From(callers);
        var to = port > 0 ? string.Create(CultureInfo.InvariantCulture, $"tcp dport {port}") : "ct direction original meta l4proto tcp";
        return $$"""chain in { type filter hook input {{Early}}; {{from}} {{to}} counter reject with tcp reset; }""";
    }

    /// <summary>
    /// Lets a share of the requests arrive, and resets their connections when the container answers. Such a request is not even
    /// acknowledged, so the caller's kernel repeats its packet, and learns of the reset. Each message ends with the flag PSH.
    /// </summary>
    /// <param name="share">Above 0, and at most 1.</param>
    /// <param name="callers">Their addresses. Empty for all outside the container.</param>
    public static string LoseAnswers(double share, IReadOnlyList<string> callers)
    {
        var (from, chance) = (From(callers), Chance(share));
        return $$"""
            set chosen { type ipv4_addr . inet_service; flags dynamic, timeout; timeout 1m; }
            chain in {
                type filter hook input {{Early}};
                tcp flags & syn != 0 delete @chosen { ip saddr . tcp sport }
                {{from}} ct direction original tcp flags & psh != 0 {{chance}} add @chosen { ip saddr . tcp sport }
            }
            chain out {
                type filter hook output {{Early}};
                ip daddr . tcp dport @chosen tcp flags & (psh | fin) != 0 counter reject with tcp reset
                ip daddr . tcp dport @chosen tcp flags & rst == 0 drop
            }
            """;
    }

    /// <summary>Drops the container's questions for a name, also with a search domain behind it.</summary>
    public static string HideName(string name) => LoseOutgoing("ip daddr 127.0.0.11 " + Question(name));

    /// <summary>Matches the DNS requests over UDP whose name begins with the given one.</summary>
    public static string Question(string name)
    {
        // In a question, each part of a name follows its length (RFC 1035, 3.1).
        var wire = name.Split('.').SelectMany(part => Encoding.ASCII.GetBytes(part).Prepend((byte)part.Length)).ToArray();
        return "udp dport 53 " + PayloadMatch.At(NameOffset, wire);
    }

    /// <summary>Matches the packets from some addresses. Without any, it matches all from outside the container.</summary>
    internal static string From(IReadOnlyList<string> callers) =>
        callers.Count == 0 ? "iifname != lo" : $"ip saddr {{ {string.Join(", ", callers)} }}";

    /// <summary>Matches a random share of the packets.</summary>
    internal static string Chance(double share)
    {
        const int steps = 10_000;
        return string.Create(CultureInfo.InvariantCulture, $"numgen random mod {steps} <= {Math.Ceiling(share * steps) - 1}");
    }

    /// <exception cref="IOException">The container has ended.</exception>
    internal static NetworkNamespace NamespaceOf(int pid) =>
        NetworkNamespace.Open(string.Create(CultureInfo.InvariantCulture, $"/proc/{pid}/ns/net"));

    /// <exception cref="IOException">The kernel refuses the rules.</exception>
    internal static Task ReplaceAsync(NetworkNamespace space, string table, string chains, CancellationToken cancellation) =>
        ApplyAsync(space, $"table {table}\ndelete table {table}\ntable {table} {{\n{chains}\n}}\n", cancellation);

    /// <exception cref="IOException">There are no rules.</exception>
    internal RuleListing List() => RuleListing.Of(Namespace, Table);

    /// <summary>
    /// Sends packets to the loopback interface, and drops them when they arrive. A drop on their way out would return EPERM to the
    /// sender, which a broken network does not.
    /// </summary>
    private static string LoseOutgoing(string match) =>
        $$"""
            chain out { type route hook output {{Early}}; {{match}} counter meta mark set {{Lost}}; }
            chain lost { type filter hook prerouting {{Early}}; meta mark {{Lost}} drop; }
            """;

    private static async Task ApplyAsync(NetworkNamespace space, string transaction, CancellationToken cancellation)
    {
        try
        {
            await NftOneShot.ApplyAsync(space, transaction, cancellation);
        }
        catch (NftException e)
        {
            throw new IOException(e.Message, e);
        }
    }
}
