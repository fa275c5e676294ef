using System.Globalization;
using System.Net;
using Swarm.Manager.Allocation;
using Swarm.Manager.Control.Requests;
using Swarm.Model;

namespace Swarm.Manager.Control;

/// <summary>
/// Validates requests for cluster networks, with the error texts of Docker and of SwarmKit's control API.
/// </summary>
internal static class NetworkValidation
{
    private const string MtuOption = "com.docker.network.driver.mtu";
    private const int SmallestMtu = 68; // RFC 791

    /// <exception cref="ControlException">The request is invalid.</exception>
    internal static void Check(Network requested)
    {
        var name = requested.Annotations.Name;
        if (NetworkNeeds.IsPredefined(name))
        {
            throw new ControlException(403, $"{name} is a pre-defined network and cannot be created");
        }

        CheckDriver(requested);

        if (requested is { Attachable: true, Ingress: true })
        {
            throw ControlException.Invalid("ingress network cannot be attachable");
        }

        if (requested is { Internal: true, Ingress: true })
        {
            throw ControlException.Invalid("ingress network cannot be internal");
        }

        ServiceValidation.CheckName(name);
        CheckOptions(requested);
        CheckPools(requested);
    }

    private static void CheckDriver(Network requested)
    {
        var name = requested.Annotations.Name;
        if (requested is { IsNodeLocal: true, Ingress: true })
        {
            throw new ControlException(
                501,
                "rpc error: code = Unimplemented desc = only overlay driver is currently supported for ingress network"
            );
        }

        if (requested.Driver.Name is "host" or "null")
        {
            throw new ControlException(403, $"only one instance of \"{requested.Driver.Name}\" network is allowed");
        }

        if (requested.IsNodeLocal && requested.Driver.Name is not ("bridge" or "macvlan"))
        {
            throw ControlException.NotSupported(
                $"network {name}: unsupported driver \"{requested.Driver.Name}\" for swarm networks: use overlay, bridge or macvlan"
            );
        }

        if (requested.ConfigFrom.Length == 0)
        {
            return;
        }

        if (
            requested.EnableIPv6
            || !requested.RequestedPools.IsEmpty
            || !requested.Driver.Options.IsEmpty
            || !requested.Annotations.Labels.IsEmpty
            || requested.Ipam is { Options.IsEmpty: false }
        )
        {
            throw new ControlException(
                403,
                "user supplied configurations are not supported if the network depends on a configuration network"
            );
        }

        if (!requested.IsNodeLocal)
        {
            throw ControlException.NotSupported($"network {name}: config-from is not supported for overlay networks");
        }
    }

    private static void CheckOptions(Network requested)
    {
        if (
            requested.Driver.Options.TryGetValue(Network.VniOption, out var list)
            && !(
                int.TryParse(list.Split(',')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var vni)
                && vni is > 0 and <= PoolPlan.LastVni
            )
        )
        {
            throw ControlException.Invalid($"invalid vxlan id value \"{list}\" passed");
        }

        if (requested.Driver.Options.GetValueOrDefault(MtuOption) is { Length: > 0 } mtu && !IsMtu(mtu))
        {
            throw ControlException.Invalid(
                $"invalid value for option {MtuOption}: \"{mtu}\": use {SmallestMtu} to {ushort.MaxValue} bytes"
            );
        }

        if (requested.Ipam is { Name: not ("" or "default") } ipam)
        {
            throw ControlException.Invalid($"IPAM driver {ipam.Name} not found");
        }
    }

    /// <remarks>0 stands for the default.</remarks>
    private static bool IsMtu(string text) =>
        ushort.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var bytes) && bytes is 0 or >= SmallestMtu;

    private static void CheckPools(Network requested)
    {
        var blocks = new List<Cidr>();
        foreach (var pool in requested.RequestedPools)
        {
            blocks.Add(Check(pool));
        }

        for (var i = 0; i < blocks.Count; i++)
        {
            if (blocks.Take(i).Cast<Cidr?>().FirstOrDefault(other => other!.Value.Overlaps(blocks[i])) is { } clash)
            {
                throw ControlException.Invalid(
                    $"invalid pool request: Pool overlaps with other one on this address space: {blocks[i]} overlaps {clash}"
                );
            }
        }

        if (requested.Ingress && blocks.GroupBy(block => block.Family).Any(family => family.Count() > 1))
        {
            throw ControlException.NotSupported(
                $"network {requested.Annotations.Name}: the ingress network supports only one subnet per address family"
            );
        }
    }

    private static Cidr Check(NetworkPool pool)
    {
        if (!Cidr.TryParse(pool.Subnet, out var subnet, out _))
        {
            throw InvalidIpam($"invalid subnet {pool.Subnet}");
        }

        if (subnet.PrefixLength < (subnet.IsIPv6 ? 16 : 8) || subnet.PrefixLength > IpAddresses.Bits(subnet.Family) - 2)
        {
            throw InvalidIpam($"invalid subnet {pool.Subnet}: it has {(subnet.PrefixLength <= 16 ? "too many" : "too few")} addresses");
        }

        if (pool.Range.Length > 0)
        {
            if (!Cidr.TryParse(pool.Range, out var range, out _))
            {
                throw InvalidIpam($"invalid range {pool.Range}");
            }

            if (range.Family != subnet.Family || !subnet.Contains(range.First) || !subnet.Contains(range.Last))
            {
                throw InvalidIpam($"subnet {pool.Subnet} does not contain range {pool.Range}");
            }
        }

        foreach (
            var (what, text) in pool
                .Auxiliary.Select(pair => ("auxiliary address", pair.Value))
                .Append(("gateway", pool.Gateway))
                .Where(one => one.Item2.Length > 0)
        )
        {
            if (!IPAddress.TryParse(text, out var address))
            {
                throw InvalidIpam($"invalid {what} {text}");
            }

            if (address.AddressFamily != subnet.Family || !subnet.Contains(IpAddresses.ToNumber(address)))
            {
                throw InvalidIpam($"subnet {pool.Subnet} does not contain {what} {text}");
            }
        }

        return subnet;
    }

    private static ControlException InvalidIpam(string text) => ControlException.Invalid("ipam configuration: " + text);
}
