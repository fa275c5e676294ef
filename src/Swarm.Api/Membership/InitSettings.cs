using Swarm.Images;
using Swarm.Manager.Allocation;
using Swarm.Manager.Control;
using Swarm.Model;

namespace Swarm.Api.Membership;

/// <summary>Applies the settings of POST /swarm/init to a new cluster or a recovered one. What the request leaves out stays.</summary>
internal static class InitSettings
{
    private const int LowestPort = 1024,
        HighestPort = 49151;

    /// <summary>A smaller subnet has no address besides its gateway and one node's.</summary>
    private const int LongestPrefix = 29;

    /// <summary>The docker client sends this size even if its user has chosen none.</summary>
    private const uint ClientSubnetSize = 24;

    /// <exception cref="EngineException">400: a value is invalid.</exception>
    internal static Cluster Apply(Wire.InitRequest request, Cluster cluster)
    {
        var spec = ClusterSpecReader.Read(request.Spec, cluster.Spec, cluster.Spec);
        ClusterControl.Check(spec, cluster.Spec);
        CheckPort(request.DataPathPort ?? 0, cluster);
        return WithPools(request, cluster) with
        {
            Spec = spec with { AutoLockManagers = spec.AutoLockManagers || request.AutoLockManagers == true },
        };
    }

    private static void CheckPort(uint port, Cluster cluster)
    {
        if (port is not 0 and (< LowestPort or > HighestPort))
        {
            throw EngineException.BadRequest($"Datapath port number ({port}) is not in valid range ({LowestPort} - {HighestPort})");
        }

        if (port != 0 && cluster.Id.Length > 0 && port != cluster.DataPathPort)
        {
            throw EngineException.BadRequest($"the data path port of this swarm is {cluster.DataPathPort}, and cannot be changed");
        }
    }

    private static Cluster WithPools(Wire.InitRequest request, Cluster cluster)
    {
        if (request is { DefaultAddrPool: null or [], SubnetSize: null or 0 or ClientSubnetSize })
        {
            return cluster;
        }

        var pools = request.DefaultAddrPool is [_, ..] given ? Wire.WireValues.List(given) : cluster.DefaultAddressPool;
        long size = request.SubnetSize is > 0 and var wanted ? wanted : cluster.SubnetSize;
        if (size > LongestPrefix)
        {
            throw EngineException.BadRequest($"invalid subnet size {size}: a network needs a prefix length of at most {LongestPrefix}");
        }

        foreach (var pool in pools)
        {
            if (!Cidr.TryParse(pool, out var block, out _) || block.IsIPv6)
            {
                throw EngineException.BadRequest($"invalid default address pool \"{pool}\": expected an IPv4 subnet such as 10.20.0.0/16");
            }

            if (size < block.PrefixLength)
            {
                throw EngineException.BadRequest($"invalid CIDR: \"{pool}\". Subnet size is too small for pool: {size}");
            }
        }

        return cluster with
        {
            DefaultAddressPool = pools,
            SubnetSize = (int)size,
        };
    }
}
