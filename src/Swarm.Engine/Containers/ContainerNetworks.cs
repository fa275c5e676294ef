using System.Collections.Immutable;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>
/// Validates and reads the networks in a container's record. NetworkingConfig has one entry per network, by name. Rules
/// and error messages are Docker's.
/// </summary>
internal static class ContainerNetworks
{
    private const string LinkNameOption = "com.docker.network.endpoint.ifname",
        SysctlOption = "com.docker.network.endpoint.sysctls";
    private static readonly string[] Predefined = ["bridge", "host", "none", "default"];

    /// <summary>
    /// Returns the entries of a new container. An unknown network is kept by its name, and the container fails to start
    /// without it.
    /// </summary>
    /// <exception cref="EngineException">400: a setting is invalid.</exception>
    /// <remarks>Asks the cluster before it takes a word such as "db" for the prefix of an id.</remarks>
    internal static async Task<NetworkingConfig> OfAsync(
        ContainerCreateRequest request,
        HostConfig host,
        IContainerNetwork network,
        CancellationToken cancellation
    )
    {
        Dictionary<string, NetworkIdentity?> asked = [];
        var names = (request.NetworkingConfig?.EndpointsConfig ?? []).Keys.Append(Mode(host.NetworkMode)).Distinct();
        foreach (var name in names.Where(name => network.Find(name)?.IsGuessFor(name) == true))
        {
            asked[name] = await network.FindAsync(name, cancellation);
        }

        return Of(request, host, name => asked.GetValueOrDefault(name) ?? network.Find(name));
    }

    private static NetworkingConfig Of(ContainerCreateRequest request, HostConfig host, Func<string, NetworkIdentity?> find)
    {
        var networks = new Dictionary<string, EndpointSettings?>();
        if (SharedNamespaces.ContainerOf(host.NetworkMode) is not null)
        {
            return new NetworkingConfig { EndpointsConfig = networks };
        }

        foreach (var (name, settings) in request.NetworkingConfig?.EndpointsConfig ?? [])
        {
            var found = find(Mode(name));
            Check(name, found, settings ?? new EndpointSettings());
            networks[found?.Name ?? name] = Kept(settings ?? new EndpointSettings(), found?.Id ?? "");
        }

        var mode = Mode(host.NetworkMode);
        var own = find(mode);
        var key = own?.Name ?? mode;
        if (networks.Count > 0 && !networks.ContainsKey(key) && key is not ("host" or "none"))
        {
            // Like in Docker, a container that names networks joins only these.
            return string.IsNullOrEmpty(request.MacAddress)
                ? new NetworkingConfig { EndpointsConfig = networks }
                : throw EngineException.BadRequest(
                    "HostConfig.NetworkMode must match the identity of a network in NetworkSettings.Networks"
                );
        }

        var entry = networks.GetValueOrDefault(key) ?? Kept(new EndpointSettings(), own?.Id ?? "");
        if (!string.IsNullOrEmpty(request.MacAddress))
        {
            var mac = CheckedMac(request.MacAddress);
            entry =
                string.IsNullOrEmpty(entry.MacAddress) || CheckedMac(entry.MacAddress) == mac
                    ? entry with
                    {
                        MacAddress = mac,
                    }
                    : throw EngineException.BadRequest(
                        "the container-wide MAC address must match the endpoint-specific MAC address for the main network, or be left empty"
                    );
        }

        // The network of the container's mode comes first, so that it gets the first interface.
        networks.Remove(key);
        networks = new Dictionary<string, EndpointSettings?>(networks.Prepend(KeyValuePair.Create<string, EndpointSettings?>(key, entry)));
        if (networks.Count > 1 && networks.Keys.FirstOrDefault(name => name is "host" or "none") is { } alone)
        {
            throw EngineException.BadRequest(
                alone == "host"
                    ? "container sharing network namespace with another container or host cannot be connected to any other network"
                    : "container cannot be connected to multiple networks with one of the networks in private (none) mode"
            );
        }

        return new NetworkingConfig { EndpointsConfig = networks };
    }

    /// <summary>
    /// Returns the entries of a container. Records of older versions have none, and are on the network of their mode.
    /// </summary>
    public static IReadOnlyDictionary<string, EndpointSettings?> Of(ContainerRecord record) =>
        record.NetworkingConfig?.EndpointsConfig
        ?? (
            SharedNamespaces.ContainerOf(record.HostConfig.NetworkMode) is not null
                ? []
                : new Dictionary<string, EndpointSettings?> { [Mode(record.HostConfig.NetworkMode)] = new EndpointSettings() }
        );

    /// <summary>Returns the settings of an endpoint without its read-only fields.</summary>
    public static EndpointSettings Kept(EndpointSettings settings, string networkId) =>
        new()
        {
            IPAMConfig = settings.IPAMConfig,
            Links = settings.Links,
            Aliases = settings.Aliases,
            MacAddress = settings.MacAddress,
            DriverOpts = settings.DriverOpts,
            GwPriority = settings.GwPriority,
            NetworkID = networkId,
        };

    /// <exception cref="EngineException">400, with all errors in the settings.</exception>
    public static void Check(string name, NetworkIdentity? network, EndpointSettings settings)
    {
        List<string> errors = [];
        var (ipv4, ipv6) = (settings.IPAMConfig?.IPv4Address ?? "", settings.IPAMConfig?.IPv6Address ?? "");
        if (!(network?.HasNames ?? !Predefined.Contains(name)))
        {
            AddIf(errors, ipv4.Length > 0 || ipv6.Length > 0, "user specified IP address is supported on user defined networks only");
            AddIf(
                errors,
                settings.Aliases is { Count: > 0 },
                "network-scoped alias is supported only for containers in user defined networks"
            );
        }

        CheckAddress(errors, ipv4, AddressFamily.InterNetwork, "IPv4", network);
        CheckAddress(errors, ipv6, AddressFamily.InterNetworkV6, "IPv6", network);
        foreach (var local in settings.IPAMConfig?.LinkLocalIPs ?? [])
        {
            AddIf(
                errors,
                !IPAddress.TryParse(local, out var address) || !(address.IsIPv6LinkLocal || address.GetAddressBytes() is [169, 254, _, _]),
                $"invalid link-local IP address: {local}"
            );
        }

        foreach (var sysctl in Sysctls(settings))
        {
            // The docker CLI converts option names to lower case.
            AddIf(
                errors,
                sysctl.Contains('/', StringComparison.Ordinal)
                    || sysctl.Split('.', 5) is not ["net", "ipv4" or "ipv6" or "mpls", _, "IFNAME" or "ifname", _],
                $"unrecognised network interface sysctl '{sysctl}'; represent 'net.X.Y.ethN.Z=V' as 'net.X.Y.IFNAME.Z=V', "
                    + "'X' must be 'ipv4', 'ipv6' or 'mpls'"
            );
        }

        if (errors.Count > 0)
        {
            var text = errors.Count == 1 ? errors[0] : string.Join('\n', errors.Select(error => "* " + error));
            throw EngineException.BadRequest($"invalid config for network {network?.Name ?? name}: invalid endpoint settings:\n{text}");
        }

        if (!string.IsNullOrEmpty(settings.MacAddress))
        {
            CheckedMac(settings.MacAddress);
        }
    }

    /// <summary>Returns the endpoints that a container requests when it starts.</summary>
    public static ImmutableArray<EndpointRequest> Requests(ContainerRecord record, Func<string, Container> find) =>
        record.Config.NetworkDisabled == true
            ? []
            :
            [
                .. Of(record)
                    .Where(pair => pair.Key is not ("none" or "host"))
                    .Select(pair => Request(record, pair.Key, pair.Value ?? new EndpointSettings(), find)),
            ];

    public static EndpointRequest Request(
        ContainerRecord record,
        string network,
        EndpointSettings settings,
        Func<string, Container> find
    ) =>
        new(
            network is "default" ? "bridge" : network,
            Address(settings.IPAMConfig?.IPv4Address),
            Address(settings.IPAMConfig?.IPv6Address),
            settings.MacAddress ?? "",
            Names(record, settings),
            Predefined.Contains(network)
                ? ImmutableDictionary<string, string>.Empty
                : ContainerLinks
                    .Read(settings.Links)
                    .ToImmutableDictionary(link => link.Alias.ToLowerInvariant(), link => TargetOf(link.Target, find)),
            settings.GwPriority ?? 0,
            settings.DriverOpts?.GetValueOrDefault(LinkNameOption) ?? ""
        )
        {
            Sysctls = Sysctls(settings),
            LinkLocal = [.. (settings.IPAMConfig?.LinkLocalIPs ?? []).Select(IPAddress.Parse)],
        };

    /// <summary>Returns the requested sysctls as name=value, with the placeholder IFNAME for the interface.</summary>
    private static ImmutableArray<string> Sysctls(EndpointSettings settings) =>
        settings.DriverOpts?.GetValueOrDefault(SysctlOption) is { } text ? [.. text.Split(',')] : [];

    /// <summary>Returns the short id of a linked container, or its name if the container does not exist yet.</summary>
    private static string TargetOf(string name, Func<string, Container> find)
    {
        try
        {
            return find(name).Record.ShortId();
        }
        catch (EngineException e) when (e.Status == 404)
        {
            return name;
        }
    }

    /// <summary>Returns the DNS names of a container. The first one is used for reverse lookups.</summary>
    public static ImmutableArray<string> Names(ContainerRecord record, EndpointSettings settings) =>
        [
            .. new[] { record.Name }
                .Concat(settings.Aliases ?? [])
                .Append(record.ShortId())
                .Append(record.Config.Hostname ?? "")
                .Where(name => name.Length > 0)
                .Distinct(),
        ];

    public static string Mode(string? mode) => mode is null or "" or "default" ? "bridge" : mode;

    private static void CheckAddress(List<string> errors, string text, AddressFamily family, string familyName, NetworkIdentity? network)
    {
        if (text.Length == 0)
        {
            return;
        }

        if (
            !IPAddress.TryParse(text, out var address)
            || address.AddressFamily != family
            || address.IsIPv4MappedToIPv6
            || address.Equals(IPAddress.Any)
            || address.Equals(IPAddress.IPv6Any)
        )
        {
            errors.Add($"invalid {familyName} address: {text}");
            return;
        }

        if (network is not { HasNames: true })
        {
            return;
        }

        var subnets = network.Subnets.Where(subnet => subnet.BaseAddress.AddressFamily == family).ToList();
        AddIf(
            errors,
            subnets.Count == 0,
            "user specified IP address is supported only when connecting to networks with user configured subnets"
        );
        AddIf(
            errors,
            subnets.Count > 0 && !subnets.Exists(subnet => subnet.Contains(address)),
            $"no configured subnet or ip-range contain the IP address {text}"
        );
    }

    private static string CheckedMac(string text) =>
        PhysicalAddress.TryParse(text.Replace(':', '-').ToUpperInvariant(), out var mac) && mac.GetAddressBytes().Length == 6
            ? string.Join(':', mac.GetAddressBytes().Select(part => part.ToString("x2", System.Globalization.CultureInfo.InvariantCulture)))
            : throw EngineException.BadRequest($"invalid MAC address {text}");

    private static IPAddress? Address(string? text) => string.IsNullOrEmpty(text) ? null : IPAddress.Parse(text);

    private static void AddIf(List<string> errors, bool wrong, string error)
    {
        if (wrong)
        {
            errors.Add(error);
        }
    }
}
