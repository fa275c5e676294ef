using System.Net;
using Swarm.Api.Wire;

namespace Swarm.Cli.Networks;

/// <summary>Joins the subnets of a network with the ranges, gateways and reserved addresses that belong to each.</summary>
internal static class SubnetFlags
{
    /// <exception cref="CommandException">A value is not an address.</exception>
    /// <exception cref="FormatException">A value is in none of the subnets, or in one that has such a value.</exception>
    public static List<IPAMConfig> ToConfig(
        IReadOnlyList<string> subnets,
        IReadOnlyList<string> ranges,
        IReadOnlyList<string> gateways,
        IReadOnlyDictionary<string, string> reserved
    )
    {
        if (subnets.Count < ranges.Count || subnets.Count < gateways.Count)
        {
            throw new CommandException("every ip-range or gateway must have a corresponding subnet");
        }

        var configs = subnets.Select(subnet => new IPAMConfig { Subnet = subnet }).ToList();
        foreach (var range in ranges)
        {
            var at = Find(Parse(range).BaseAddress, $"range {range}");
            Checks.Require(configs[at].IPRange is null, $"cannot configure multiple ranges ({range}, {configs[at].IPRange}) on one subnet");
            configs[at] = configs[at] with { IPRange = range };
        }

        foreach (var gateway in gateways)
        {
            var at = Find(Address(gateway), $"gateway {gateway}");
            Checks.Require(
                configs[at].Gateway is null,
                $"cannot configure multiple gateways ({gateway}, {configs[at].Gateway}) for one subnet"
            );
            configs[at] = configs[at] with { Gateway = gateway };
        }

        foreach (var (name, address) in reserved)
        {
            var at = Find(Address(address), $"aux-address {address}");
            var known = configs[at].AuxiliaryAddresses?.ToDictionary() ?? [];
            known[name] = address;
            configs[at] = configs[at] with { AuxiliaryAddresses = known };
        }

        return configs;

        int Find(IPAddress address, string what)
        {
            var at = configs.FindIndex(config =>
                Parse(config.Subnet!) is var network
                && network.BaseAddress.AddressFamily == address.AddressFamily
                && network.Contains(address)
            );
            Checks.Require(at >= 0, $"no matching subnet for {what}");
            return at;
        }
    }

    /// <summary>Accepts an address within the subnet, as docker does.</summary>
    private static IPNetwork Parse(string text)
    {
        var slash = text.IndexOf('/');
        if (slash > 0 && IPAddress.TryParse(text[..slash], out var address) && int.TryParse(text[(slash + 1)..], out var length))
        {
            var bytes = address.GetAddressBytes();
            if (length >= 0 && length <= bytes.Length * 8)
            {
                for (var bit = length; bit < bytes.Length * 8; bit++)
                {
                    bytes[bit / 8] &= (byte)~(0x80 >> (bit % 8));
                }

                return new IPNetwork(new IPAddress(bytes), length);
            }
        }

        throw new CommandException($"invalid CIDR address: {text}");
    }

    private static IPAddress Address(string text) =>
        IPAddress.TryParse(text, out var address) ? address : throw new CommandException($"invalid IP address: {text}");
}
