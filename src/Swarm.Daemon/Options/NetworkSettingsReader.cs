using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Swarm.Networking;
using Swarm.Networking.Ipam;

namespace Swarm.Daemon.Options;

/// <summary>Reads the flags of the default bridge network.</summary>
internal static class NetworkSettingsReader
{
    private const string NoBridge = "none";

    /// <exception cref="FlagException">A value is invalid.</exception>
    public static NetworkSettings Read(FlagValues values, DaemonDefaults defaults)
    {
        var bridge = values.Given("bridge");
        if (bridge is not null and not NoBridge && values.Given("bip") is not null && defaults.Program == DaemonDefaults.Dockerd.Program)
        {
            throw new FlagException(
                "failed to start daemon: You specified -b & --bip, mutually exclusive options. Please specify only one"
            );
        }

        var address = values.Given("bip") is { } bip ? Checked(() => InterfaceAddress.Parse(bip)) : (InterfaceAddress?)null;
        var address6 = values.Given("bip6") is { } bip6 ? Checked(() => InterfaceAddress.Parse6(bip6)) : (InterfaceAddress?)null;
        return new NetworkSettings
        {
            Bridge = Name(bridge ?? defaults.Bridge),
            RequiresBridge = bridge is not null,
            BridgeAddress = address,
            BridgeAddress6 = address6,
            IPv6 = values.Bool("ipv6"),
            ContainerRange = values.Given("fixed-cidr") is { } range
                ? Range("fixed-cidr", range, AddressFamily.InterNetwork, address)
                : null,
            ContainerRange6 = values.Given("fixed-cidr-v6") is { } range6
                ? Range("fixed-cidr-v6", range6, AddressFamily.InterNetworkV6, address6)
                : null,
            DefaultGateway = values.Address("default-gateway"),
            DefaultGateway6 = values.Address("default-gateway-v6"),
            PublishAddress =
                values.Address("ip") is { } publish && !publish.Equals(IPAddress.Any) && !publish.Equals(IPAddress.IPv6Any)
                    ? publish
                    : null,
            Mtu = values.Number("mtu"),
            InterContainerCommunication = values.Bool("icc", true),
            Masquerade = values.Bool("ip-masq", true),
            FirewallRules = Rules(values),
            DirectRouting = values.Bool("allow-direct-routing"),
            PortProxy = values.Bool("userland-proxy", true),
            IpForwarding = values.Bool("ip-forward", true),
            ForwardsForOthers = values.Bool("ip-forward-no-drop"),
            AddressPools = [.. values.All("default-address-pool").Select(Pool)],
            DriverOptions = DriverOptions(values),
        };
    }

    private static string Name(string name) =>
        name.Length is > 0 and < 16 && !name.Contains('/', StringComparison.Ordinal) && !name.Any(char.IsWhiteSpace)
            ? name
            : throw new FlagException($"invalid bridge name \"{name}\": must have 1 to 15 characters without spaces and slashes");

    private static InterfaceAddress Checked(Func<InterfaceAddress> parse)
    {
        try
        {
            return parse();
        }
        catch (NetworkFault fault)
        {
            throw new FlagException(fault.Message);
        }
    }

    private static IPNetwork Range(string flag, string text, AddressFamily family, InterfaceAddress? bridge)
    {
        // Docker accepts an address inside the network, such as 172.17.5.3/24.
        var slash = text.IndexOf('/', StringComparison.Ordinal);
        if (
            slash < 0
            || !IPAddress.TryParse(text[..slash], out var address)
            || address.AddressFamily != family
            || !int.TryParse(text[(slash + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var length)
            || length > (family == AddressFamily.InterNetwork ? 32 : 128)
        )
        {
            var expected =
                family == AddressFamily.InterNetwork ? "IPv4 network, for example 172.17.5.0/24" : "IPv6 network, for example fd00:1::/64";
            throw new FlagException($"invalid {flag}: \"{text}\" is not an {expected}");
        }

        var range = Subnets.Of(address, length);
        return bridge is not { } subnet || (subnet.Network.Contains(range.BaseAddress) && length >= subnet.PrefixLength)
            ? range
            : throw new FlagException($"invalid {flag}: {text} is not part of the bridge's network {subnet.Network}");
    }

    private static bool Rules(FlagValues values)
    {
        var rules = values.Bool("iptables", true);
        return rules || values.Bool("icc", true)
            ? rules
            : throw new FlagException(
                "failed to start daemon: You specified --iptables=false with --icc=false. ICC=false uses iptables to "
                    + "function. Please set --icc or --iptables to true"
            );
    }

    /// <summary>Parses base=172.30.0.0/16,size=24.</summary>
    private static DefaultPool Pool(string text)
    {
        IPNetwork? network = null;
        var size = 0;
        foreach (var field in text.Split(','))
        {
            var parts = field.Split('=', 2);
            var (key, value) = (parts[0].Trim().ToLowerInvariant(), parts.ElementAtOrDefault(1)?.Trim() ?? "");
            _ = key switch
            {
                _ when parts.Length < 2 => throw Invalid($"invalid field '{field}' must be a key=value pair"),
                "base" when IPNetwork.TryParse(value, out var parsed) => (network = parsed).HasValue,
                "base" => throw Invalid($"invalid base prefix \"{value}\""),
                "size" when int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out size) => true,
                "size" => throw Invalid($"invalid size value: {value}"),
                _ => throw Invalid($"unexpected key '{key}' in '{field}'"),
            };
        }

        return
            network is { } found
            && size >= found.PrefixLength
            && size <= (found.BaseAddress.AddressFamily == AddressFamily.InterNetwork ? 30 : 128)
            ? new DefaultPool(found, size)
            : throw Invalid("needs a base, and a size that is not shorter than the base's prefix");

        FlagException Invalid(string error) => new($"invalid default-address-pool \"{text}\": {error}");
    }

    /// <summary>Parses driver=option=value.</summary>
    private static ImmutableDictionary<string, ImmutableDictionary<string, string>> DriverOptions(FlagValues values)
    {
        var drivers = ImmutableDictionary<string, ImmutableDictionary<string, string>>.Empty;
        foreach (var text in values.All("default-network-opt"))
        {
            var parts = text.Split('=', 3);
            if (parts.Length < 3)
            {
                throw new FlagException($"invalid value '{text}' for default-network-opts: must be DRIVER=OPTION=VALUE");
            }

            drivers = drivers.SetItem(
                parts[0],
                (drivers.GetValueOrDefault(parts[0]) ?? ImmutableDictionary<string, string>.Empty).SetItem(parts[1], parts[2])
            );
        }

        return drivers;
    }
}
