using System.Collections.Immutable;
using System.Net;
using System.Text;
using Swarm.Lab.State;

namespace Swarm.Lab.Network;

/// <summary>
/// Parses partitions and generates the nftables rules of a lab's cuts and packet loss. A partition is only a short way
/// to write many cuts.
/// </summary>
public static class Partition
{
    /// <summary>Name of the nftables table in each node's namespace. Nothing else uses it.</summary>
    public const string Table = "swarm_lab";

    /// <summary>
    /// UDP port of the traffic between containers on overlay networks. Labs use the cluster's default.
    /// </summary>
    public const int DataPathPort = 4789;

    /// <summary>
    /// Parses groups such as `m1,m2 / m3`. Nodes that are not listed form one more group, so `m1` alone cuts m1 off.
    /// </summary>
    /// <exception cref="LabException">
    /// A node is unknown or listed twice, or there are fewer than two groups.
    /// </exception>
    public static ImmutableArray<ImmutableArray<string>> Parse(LabRecord lab, IEnumerable<string> words)
    {
        var groups = string.Join(' ', words)
            .Split('/', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(group =>
                group
                    .Split([',', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                    .Select(name => lab.Node(name).Name)
                    .ToImmutableArray()
            )
            .Where(group => group.Length > 0)
            .ToList();
        var named = groups.SelectMany(g => g).ToList();
        if (named.GroupBy(n => n).FirstOrDefault(g => g.Count() > 1) is { } duplicate)
        {
            throw new LabException($"node {duplicate.Key} is in two groups: list each node once, as in 'partition m1,m2 / m3'");
        }

        var rest = lab.Nodes.Select(n => n.Name).Except(named).ToImmutableArray();
        if (rest.Length > 0)
        {
            groups.Add(rest);
        }

        return groups.Count >= 2
            ? [.. groups]
            : throw new LabException(
                "a partition needs at least two groups: use 'partition m1,m2 / m3', or 'partition m1' to cut one node off"
            );
    }

    /// <summary>
    /// Returns the cuts of a partition: both directions between any two nodes of different groups. Nodes that are added
    /// later are not cut off.
    /// </summary>
    public static ImmutableArray<Cut> Cuts(ImmutableArray<ImmutableArray<string>> groups) =>
        [.. from own in groups from other in groups where own != other from a in own from b in other select new Cut(a, b)];

    /// <summary>Returns the names of the nodes whose packets <paramref name="node"/> drops on a path.</summary>
    public static IEnumerable<string> Unheard(LabRecord lab, string node, CutPath path = CutPath.All) =>
        lab.Cuts.Where(c => c.To == node && c.Path == path).Select(c => c.From);

    /// <summary>
    /// Returns the nft input for one node, which nft applies as one transaction. Only the receiver drops packets,
    /// because a drop at the sender would return EPERM to it, which a broken cable does not.
    /// </summary>
    public static string Rules(LabRecord lab, string node)
    {
        var rules = new StringBuilder();
        rules.Append("table ip ").Append(Table).Append(" {}\ndelete table ip ").Append(Table).Append('\n');
        var unheard = Enum.GetValues<CutPath>()
            .Select(path => (Path: path, From: Unheard(lab, node, path).ToList()))
            .Where(cut => cut.From.Count > 0)
            .ToList();
        var losses = Loss.Arriving(lab, node).ToList();
        if (unheard.Count + losses.Count == 0)
        {
            return rules.ToString();
        }

        rules
            .Append("table ip ")
            .Append(Table)
            .Append(" {\n  chain prerouting {\n    type filter hook prerouting priority -400; policy accept;\n");
        foreach (var (path, senders) in unheard)
        {
            foreach (var match in Matches(path))
            {
                AppendSources(senders).Append(match).Append(" drop\n");
            }
        }

        foreach (var (parts, senders) in losses)
        {
            // nft refuses a comparison with the modulus itself, which a total loss would need with "<".
            AppendSources(senders).Append(" numgen random mod ").Append(Loss.Scale).Append(" <= ").Append(parts - 1).Append(" drop\n");
        }

        return rules.Append("  }\n}\n").ToString();

        static string[] Matches(CutPath path) =>
            path switch
            {
                CutPath.Data => [$" udp dport {DataPathPort}"],
                CutPath.Control => [$" udp dport != {DataPathPort}", " meta l4proto != udp"],
                _ => [""],
            };

        StringBuilder AppendSources(IEnumerable<string> names) =>
            rules.Append("    ip saddr { ").AppendJoin(", ", names.Select(AddressOf)).Append(" }");

        IPAddress AddressOf(string name) => name == Cut.Outside ? AddressPlan.Fabric(lab.Index) : AddressPlan.Node(lab, lab.Node(name));
    }
}
