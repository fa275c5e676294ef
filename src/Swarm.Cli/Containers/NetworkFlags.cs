using System.Net.NetworkInformation;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Containers;

/// <summary>Reads the flags for networks, addresses and name servers. Flags such as --ip apply to the first network.</summary>
internal sealed class NetworkFlags
{
    private readonly Flag<IReadOnlyList<string>> _networks;
    private readonly Flag<IReadOnlyList<string>> _aliases;
    private readonly Flag<IReadOnlyList<string>> _links;
    private readonly Flag<IReadOnlyList<string>> _linkLocal;
    private readonly Flag<string> _ip;
    private readonly Flag<string> _ip6;
    private readonly Flag<string> _macAddress;
    private readonly Flag<IReadOnlyList<string>> _dns;
    private readonly Flag<IReadOnlyList<string>> _dnsOptions;
    private readonly Flag<IReadOnlyList<string>> _dnsSearch;

    public NetworkFlags(FlagSet flags)
    {
        _networks = flags.List("network", null, "Connect the container to a network", "network", text => NetworkOption.Parse(text));
        _aliases = flags.List("network-alias", null, "Add an alias for the container on its network");
        _links = flags.List("link", null, "Link to another container", check: Checks.Link);
        _linkLocal = flags.List("link-local-ip", null, "Link-local addresses of the container");
        _ip = flags.Text("ip", null, "IPv4 address, such as 172.30.100.104");
        _ip6 = flags.Text("ip6", null, "IPv6 address, such as 2001:db8::33");
        _macAddress = flags.Text("mac-address", null, "MAC address of the container, such as 92:d0:c6:0a:29:33");
        _dns = flags.List("dns", null, "DNS servers of the container", check: Checks.Address);
        _dnsOptions = flags.List("dns-option", null, "DNS options");
        _dnsSearch = flags.List("dns-search", null, "DNS search domains", check: Checks.SearchDomain);
        flags.Alias("net", _networks);
        flags.Alias("net-alias", _aliases);
        flags.Alias("dns-opt", _dnsOptions);
    }

    public HostConfig AddTo(HostConfig config) =>
        config with
        {
            NetworkMode = Networks()[0].Name,
            Links = _links.IsSet ? _links.Value : null,
            Dns = _dns.Value,
            DnsOptions = _dnsOptions.Value,
            DnsSearch = _dnsSearch.Value,
        };

    /// <summary>Returns the container's endpoint of each network; null if the flags say nothing about them.</summary>
    /// <exception cref="CommandException">Options contradict each other.</exception>
    public NetworkingConfig? ToConfig()
    {
        var networks = Networks();
        networks[0] = WithFlags(networks[0]);
        foreach (var network in networks)
        {
            if (Objection(network, networks) is { } objection)
            {
                throw new CommandException(objection);
            }
        }

        if (networks is [var only] && only.Settings == new EndpointSettings())
        {
            return null;
        }

        return new NetworkingConfig { EndpointsConfig = networks.ToDictionary(one => one.Name, one => (EndpointSettings?)one.Settings) };
    }

    private List<NetworkOption> Networks() => [.. _networks.Value.DefaultIfEmpty("default").Select(NetworkOption.Parse)];

    private static string? Objection(NetworkOption network, List<NetworkOption> all) =>
        network switch
        {
            _ when network.Name.Trim().Length == 0 => "no name set for network",
            _ when all.Count(other => other.Name == network.Name) > 1 => $"network \"{network.Name}\" is specified multiple times",
            { IsExclusive: true } when all.Count > 1 =>
                "conflicting options: cannot attach both user-defined and non-user-defined network-modes",
            { IsUserDefined: false, Settings.Aliases: not null } => "network-scoped aliases are only supported for user-defined networks",
            { Settings.MacAddress: { Length: > 0 } address } when !PhysicalAddress.TryParse(address, out _) =>
                $"{address} is not a valid mac address",
            _ => null,
        };

    private NetworkOption WithFlags(NetworkOption network)
    {
        var (settings, given) = (network.Settings, network.Settings.IPAMConfig);
        var addresses = new EndpointIpamConfig
        {
            IPv4Address = Either(_ip, _ip.Value is "" ? null : _ip.Value, given?.IPv4Address),
            IPv6Address = Either(_ip6, _ip6.Value is "" ? null : _ip6.Value, given?.IPv6Address),
            LinkLocalIPs = Either(_linkLocal, _linkLocal.IsSet ? _linkLocal.Value : null, given?.LinkLocalIPs),
        };
        return network with
        {
            Settings = settings with
            {
                Aliases = Either(_aliases, _aliases.IsSet ? _aliases.Value : null, settings.Aliases),
                MacAddress = Either(_macAddress, _macAddress.Value is "" ? null : _macAddress.Value, settings.MacAddress),
                IPAMConfig = addresses == new EndpointIpamConfig() ? null : addresses,

                // Links on the default bridge are a setting of the container, not of its endpoint.
                Links = _links.IsSet && network.IsUserDefined ? _links.Value : null,
            },
        };
    }

    private static T? Either<T>(Flag flag, T? ofFlag, T? ofNetwork)
        where T : class
    {
        if (ofFlag is not null && ofNetwork is not null)
        {
            throw new CommandException($"conflicting options: cannot specify both --{flag.Name} and the same field of --network");
        }

        return ofFlag ?? ofNetwork;
    }
}
