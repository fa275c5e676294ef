using System.Net;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Allocation.Networks;

/// <summary>Whether the traffic between the nodes must be encrypted, and why.</summary>
public sealed record Encryption(bool IsWanted, string Reason)
{
    /// <summary>The internet does not route these: RFC 1918, 6598, 3927 and 4193, and the links' and the machine's own.</summary>
    private static readonly IPNetwork[] Private = Array.ConvertAll(
        [
            "10.0.0.0/8",
            "172.16.0.0/12",
            "192.168.0.0/16",
            "100.64.0.0/10",
            "169.254.0.0/16",
            "127.0.0.0/8",
            "fc00::/7",
            "fe80::/10",
            "::1/128",
        ],
        IPNetwork.Parse
    );

    /// <summary>An encrypted cluster stays so when its last public node leaves, because that node's successor would find it open.</summary>
    internal static Encryption Of(Cluster cluster, StoreView view) =>
        (cluster.Encryption, view.Nodes.FirstOrDefault(IsPublic)) switch
        {
            (EncryptionPolicy.On, _) => new(true, "the setting asks for it"),
            (EncryptionPolicy.Off, _) => new(false, "the setting says that their network is trusted"),
            (_, { } node) => new(true, $"node {node.Description.Hostname} has the public address {node.Status.DataAddress}"),
            _ when cluster.EncryptsAll => new(true, "a node has had a public address"),
            _ => new(false, "all nodes have private addresses"),
        };

    /// <summary>Returns the cluster with another setting. Encryption ends at once, and begins after a trial.</summary>
    internal static Cluster Set(Cluster cluster, EncryptionPolicy policy, StoreView view)
    {
        var changed = cluster with { Encryption = policy, EncryptsAll = false };
        return changed with { EncryptsAll = cluster.EncryptsAll && Of(changed, view).IsWanted };
    }

    /// <summary>Returns the sentence that the command and the doctor show.</summary>
    public static string Describe(Cluster cluster, StoreView view)
    {
        var wish = Of(cluster, view);
        return (wish.IsWanted, cluster.EncryptsAll) switch
        {
            (true, true) => $"traffic between the nodes is encrypted, because {wish.Reason}",
            (true, false) => $"traffic between the nodes is not encrypted yet, although {wish.Reason}",
            _ => $"only networks with the option encrypted are encrypted between the nodes, because {wish.Reason}",
        };
    }

    private static bool IsPublic(Node node) =>
        IPAddress.TryParse(node.Status.DataAddress, out var address) && !Array.Exists(Private, range => range.Contains(address));
}
