using Swarm.Model;

namespace Swarm.Manager.Allocation;

/// <summary>Lists the IPv4 subnets that a cluster may give to a network, with the best first.</summary>
internal static class DefaultSubnets
{
    /// <summary>8,190 addresses: enough for 1,000 sites with three tasks each, and for their updates.</summary>
    private const int IngressPrefix = 19;

    /// <summary>The ingress network takes at most an eighth of a pool.</summary>
    private const int IngressShareBits = 3;

    /// <summary>Used if the nodes have routes to the whole default pool. The internet does not use these addresses (RFC 2544).</summary>
    private const string SparePool = "198.18.0.0/15";

    private static readonly Cluster Defaults = new();

    /// <param name="ofNodes">Subnets of the nodes' own networks. Those that overlap them come last.</param>
    internal static IEnumerable<Cidr> Of(Cluster cluster, IEnumerable<string> ofNodes, bool isIngress)
    {
        var used = Parse(ofNodes.Distinct()).ToList();
        var own = Parse(cluster.DefaultAddressPool).SelectMany(pool => Split(pool, cluster, isIngress));
        var spare = Parse(HasDefaultPool(cluster) ? [SparePool] : []).SelectMany(pool => Split(pool, cluster, isIngress));
        return own.Concat(spare).Where(subnet => !used.Exists(subnet.Overlaps)).Concat(own);
    }

    /// <summary>Leaves out texts that are no subnets, because nodes report some of them.</summary>
    internal static IEnumerable<Cidr> Parse(IEnumerable<string> texts)
    {
        foreach (var text in texts)
        {
            if (Cidr.TryParse(text ?? "", out var block, out _))
            {
                yield return block;
            }
        }
    }

    private static bool HasDefaultPool(Cluster cluster) => cluster.DefaultAddressPool.SequenceEqual(Defaults.DefaultAddressPool);

    /// <summary>
    /// Most private networks begin at 10.0.0.0. In the default pool, the ingress network therefore comes from the end, and the others
    /// begin at the second subnet, as in Docker.
    /// </summary>
    private static IEnumerable<Cidr> Split(Cidr pool, Cluster cluster, bool isIngress)
    {
        if (pool.IsIPv6 || pool.PrefixLength > cluster.SubnetSize)
        {
            return [];
        }

        var isDefault = HasDefaultPool(cluster);
        var usual = Subnets(pool, cluster.SubnetSize, first: isDefault ? 1 : 0, step: 1);
        if (!isIngress || cluster.SubnetSize != Defaults.SubnetSize)
        {
            return usual;
        }

        var prefix = Math.Clamp(pool.PrefixLength + IngressShareBits, IngressPrefix, cluster.SubnetSize);
        return (isDefault ? Subnets(pool, prefix, first: -1, step: -1) : Subnets(pool, prefix, first: 0, step: 1)).Concat(usual);
    }

    /// <summary>Yields each subnet of the pool once. Their numbers wrap around.</summary>
    private static IEnumerable<Cidr> Subnets(Cidr pool, int prefix, long first, long step)
    {
        var count = 1L << (prefix - pool.PrefixLength);
        for (long i = 0; i < count; i++)
        {
            var number = (first + (i * step) + count) % count;
            yield return new Cidr(pool.Family, pool.First + ((UInt128)number << (32 - prefix)), prefix);
        }
    }
}
