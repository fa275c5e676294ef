using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Swarm.Model;

namespace Swarm.Manager.Allocation;

/// <summary>The addresses of one network across all its pools.</summary>
internal sealed class NetworkAddresses
{
    private readonly ImmutableArray<PoolAddresses> _pools;

    internal NetworkAddresses(Network network)
    {
        Network = network;
        _pools = [.. network.Pools.Select(pool => new PoolAddresses(pool, network.LastAllocated))];
    }

    internal Network Network { get; }

    internal ImmutableArray<string> LastGiven => [.. _pools.Select(pool => pool.LastGiven)];

    /// <summary>How many more attachments fit. Each takes one address of every family.</summary>
    internal long Free => _pools.GroupBy(pool => pool.IsIPv6).Min(family => family.Sum(pool => pool.Free));

    /// <summary>Message shown to users whose task waits for an address.</summary>
    internal string Exhausted =>
        $"waiting for a free address: network {Network.Annotations.Name} ({string.Join(", ", _pools)}) has none left";

    /// <summary>
    /// Assigns one address per family from the first pool that has one. Returns <c>null</c> if any family has none
    /// left.
    /// </summary>
    internal ImmutableArray<string>? Take(string owner, ImmutableArray<IPAddress> requested)
    {
        var taken = ImmutableArray.CreateBuilder<string>();
        foreach (var family in _pools.GroupBy(pool => pool.IsIPv6))
        {
            var wanted = requested.FirstOrDefault(address => (address.AddressFamily == AddressFamily.InterNetworkV6) == family.Key);
            if (
                family
                    .Select(pool => wanted is null ? pool.Take(owner) : pool.TakeExactly(wanted, owner))
                    .FirstOrDefault(address => address is not null)
                is not { } address
            )
            {
                Release(taken.ToImmutable(), owner);
                return null;
            }

            taken.Add(address);
        }

        return taken.ToImmutable();
    }

    internal void Hold(ImmutableArray<string> addresses, string owner)
    {
        foreach (var address in addresses)
        {
            PoolOf(address)?.Hold(address, owner);
        }
    }

    internal void Release(ImmutableArray<string> addresses, string owner)
    {
        foreach (var address in addresses)
        {
            PoolOf(address)?.Release(address, owner);
        }
    }

    private PoolAddresses? PoolOf(string address)
    {
        var parsed = IpAddresses.ParseCidr(address);
        return _pools.FirstOrDefault(pool => pool.Contains(parsed));
    }
}
