using MessagePack;

namespace Swarm.Model;

public enum FirewallKind : byte
{
    Nftables = 0,
    Iptables = 1,
    Ip6tables = 2,
    Ufw = 3,
    Firewalld = 4,
}

/// <summary>A firewall of a node's owner that drops incoming connections by default.</summary>
[MessagePackObject]
public sealed record NodeFirewall : VersionedRecord
{
    [Key(0)]
    public FirewallKind Kind { get; init; }

    /// <summary>For nftables: the family, the table and the chain.</summary>
    [Key(1)]
    public string Chain { get; init; } = "";

    /// <summary>Returns the commands that open ports, as one line.</summary>
    /// <param name="openings">Each has a port such as 8080/tcp, and the one address that may reach it, or nothing for all.</param>
    public string Opening(IEnumerable<(string Port, string Source)> openings)
    {
        var commands = openings.Select(one => Command(one.Port.Split('/')[0], one.Port.Split('/')[1], one.Source));
        return string.Join(" && ", Kind == FirewallKind.Firewalld ? commands.Append("firewall-cmd --reload") : commands);
    }

    /// <summary>Returns the sentence for a command that publishes ports.</summary>
    /// <param name="place">The machines that have this firewall.</param>
    public string Notice(string place, IReadOnlyCollection<string> ports) =>
        $"other machines reach {string.Join(", ", ports)} only if the firewall of {place} allows it. "
        + $"To let everybody in, run there: {Opening(ports.Select(port => (port, "")))}";

    private string Command(string number, string protocol, string source)
    {
        var isIPv6 = source.Contains(':', StringComparison.Ordinal);
        var program = Kind == FirewallKind.Ip6tables ? "ip6tables" : "iptables";
        return (Kind, IsForAll: source.Length == 0) switch
        {
            (FirewallKind.Firewalld, true) => $"firewall-cmd --permanent --add-port={number}/{protocol}",
            (FirewallKind.Firewalld, false) => $"firewall-cmd --permanent --add-rich-rule='rule family={(isIPv6 ? "ipv6" : "ipv4")} "
                + $"source address={source} port port={number} protocol={protocol} accept'",
            (FirewallKind.Ufw, true) => $"ufw allow {number}/{protocol}",
            (FirewallKind.Ufw, false) => $"ufw allow from {source} to any port {number} proto {protocol}",
            (FirewallKind.Nftables, true) => $"nft insert rule {Chain} {protocol} dport {number} accept",
            (FirewallKind.Nftables, false) =>
                $"nft insert rule {Chain} {(isIPv6 ? "ip6" : "ip")} saddr {source} {protocol} dport {number} accept",
            (_, true) => $"{program} -I INPUT -p {protocol} --dport {number} -j ACCEPT",
            (_, false) => $"{program} -I INPUT -s {source} -p {protocol} --dport {number} -j ACCEPT",
        };
    }
}
