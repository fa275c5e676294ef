using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Allocation;

/// <summary>Chooses the subnets and the VXLAN identifier of a new network: those requested, or free ones.</summary>
internal static class PoolPlan
{
    /// <summary>
    /// Lowest identifier that is assigned automatically, as in Docker. Lower ones can only be requested.
    /// </summary>
    internal const int FirstVni = 4097;
    internal const int LastVni = (1 << 24) - 1;

    /// <summary>Prefix length of IPv6 subnets that are chosen automatically.</summary>
    private const int PrefixLength6 = 64;

    /// <summary>
    /// Returns the network with its pools and identifier, or <c>null</c> and the reason. The request must have been
    /// validated.
    /// </summary>
    /// <param name="alsoUsed">Subnets of a node that is not in the view yet.</param>
    internal static Network? Complete(
        Network requested,
        Cluster cluster,
        StoreView view,
        out string problem,
        params IReadOnlyList<string> alsoUsed
    )
    {
        problem = "";
        if (requested.IsNodeLocal)
        {
            return requested;
        }

        var taken = view.Networks.SelectMany(network => network.Pools.Select(pool => (network, Block: Block(pool.Subnet)))).ToList();
        var pools = ImmutableArray.CreateBuilder<NetworkPool>();
        foreach (
            var pool in requested.RequestedPools.Where(pool =>
                pool.Subnet.Length > 0 && (requested.EnableIPv6 || !pool.Subnet.Contains(':'))
            )
        )
        {
            if (taken.FirstOrDefault(other => other.Block.Overlaps(Block(pool.Subnet))) is { network: { } owner } clash)
            {
                problem =
                    $"invalid pool request: Pool overlaps with other one on this address space: {pool.Subnet} overlaps "
                    + $"{clash.Block} of network {owner.Annotations.Name}";
                return null;
            }

            pools.Add(WithGateway(pool));
        }

        if (VniOf(requested, view, out problem) is not { } vni)
        {
            return null;
        }

        foreach (var family in Families(requested).Where(family => pools.All(pool => Block(pool.Subnet).Family != family)).ToList())
        {
            var candidates = Candidates6(cluster, vni);
            if (family == AddressFamily.InterNetwork)
            {
                candidates = DefaultSubnets.Of(
                    cluster,
                    view.Nodes.SelectMany(node => node.Description.Subnets).Concat(alsoUsed),
                    requested.Ingress
                );
            }

            if (candidates.Cast<Cidr?>().FirstOrDefault(one => taken.All(other => !other.Block.Overlaps(one!.Value))) is not { } free)
            {
                problem =
                    "could not find an available, non-overlapping "
                    + $"{(family == AddressFamily.InterNetwork ? "IPv4" : "IPv6")} address pool among the defaults to assign "
                    + "to the network";
                return null;
            }

            pools.Add(WithGateway(new NetworkPool { Subnet = free.ToString() }));
        }

        return requested with
        {
            Vni = vni,
            Pools = [.. pools.OrderBy(pool => pool.Subnet.Contains(':'))],
        };
    }

    /// <summary>
    /// Creates the default ingress network. Returns <c>null</c> if there are no free addresses for it.
    /// </summary>
    internal static Network? Ingress(string id, Cluster cluster, StoreView view, params IReadOnlyList<string> alsoUsed) =>
        Complete(
            new Network
            {
                Id = id,
                Annotations = new Annotations { Name = "ingress" },
                Driver = new DriverConfig { Name = "overlay" },
                Ingress = true,
            },
            cluster,
            view,
            out _,
            alsoUsed
        );

    private static AddressFamily[] Families(Network requested) =>
        requested.EnableIPv6 ? [AddressFamily.InterNetwork, AddressFamily.InterNetworkV6] : [AddressFamily.InterNetwork];

    private static int? VniOf(Network requested, StoreView view, out string problem)
    {
        problem = "";
        var taken = view.Networks.Select(network => network.Vni).ToHashSet();
        if (requested.Driver.Options.TryGetValue(Network.VniOption, out var list))
        {
            var wanted = int.Parse(list.Split(',')[0], NumberStyles.None, CultureInfo.InvariantCulture);
            problem = taken.Contains(wanted)
                ? $"VXLAN identifier {wanted} is used by network {view.Networks.First(network => network.Vni == wanted).Annotations.Name}"
                : "";
            return problem.Length == 0 ? wanted : null;
        }

        for (var vni = FirstVni; vni <= LastVni; vni++)
        {
            if (!taken.Contains(vni))
            {
                return vni;
            }
        }

        problem = "every VXLAN identifier is in use";
        return null;
    }

    /// <summary>
    /// Generates unique local addresses (RFC 4193) whose global identifier is derived from the cluster's id.
    /// </summary>
    private static IEnumerable<Cidr> Candidates6(Cluster cluster, int vni)
    {
        var prefix = new byte[16];
        prefix[0] = 0xfd;
        SHA256.HashData(Encoding.ASCII.GetBytes(cluster.Id)).AsSpan(0, 5).CopyTo(prefix.AsSpan(1));
        for (var subnet = 0; subnet <= ushort.MaxValue; subnet++)
        {
            var number = (ushort)(vni + subnet);
            (prefix[6], prefix[7]) = ((byte)(number >> 8), (byte)number);
            yield return Cidr.Of(new IPAddress(prefix), PrefixLength6);
        }
    }

    private static NetworkPool WithGateway(NetworkPool pool)
    {
        var block = Block(pool.Subnet);
        if (pool.Gateway.Length > 0)
        {
            return pool with { Subnet = block.ToString() };
        }

        var taken = pool.Auxiliary.Values.Select(text => IpAddresses.ToNumber(IpAddresses.ParseCidr(text))).ToHashSet();
        var gateway = block.First + 1;
        while (taken.Contains(gateway))
        {
            gateway++;
        }

        return pool with
        {
            Subnet = block.ToString(),
            Gateway = IpAddresses.FromNumber(gateway, block.Family).ToString(),
        };
    }

    private static Cidr Block(string text) =>
        Cidr.TryParse(text, out var block, out _) ? block : throw new InvalidDataException($"invalid subnet \"{text}\"");
}
