using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Swarm.Images;
using Swarm.Networking;
using Swarm.Networking.Floating;
using Swarm.Networking.Netlink;

namespace Swarm.Daemon.State;

/// <summary>Resolves `--listen-addr`, `--advertise-addr` and `--data-path-addr` with Docker's rules and error texts.</summary>
internal static class NodeAddresses
{
    internal const int DefaultPort = 2377;

    /// <summary>Parses host[:port] or interface[:port]. Empty for all addresses.</summary>
    /// <exception cref="EngineException">400: the host is neither an address nor an interface of this machine.</exception>
    internal static IPEndPoint Listen(string text)
    {
        var (host, port) = Split(text, DefaultPort);
        return new IPEndPoint(host.Length == 0 ? IPAddress.Any : Resolve(host), port);
    }

    /// <summary>Docker's client sends 0.0.0.0 by default, which includes IPv6 for Docker's daemon.</summary>
    internal static IPEndPoint OfBothFamilies(IPEndPoint listen) =>
        listen.Address.Equals(IPAddress.Any) && Socket.OSSupportsIPv6 ? new IPEndPoint(IPAddress.IPv6Any, listen.Port) : listen;

    /// <summary>
    /// Returns the address that other nodes connect to. Without a requested one, that is the listen address, or this
    /// machine's only address, or the one from which it reaches a manager.
    /// </summary>
    /// <param name="ownBridge">Name of the container bridge, whose address is unreachable from other nodes.</param>
    /// <param name="managers">Managers to join, as host:port.</param>
    /// <exception cref="EngineException">400: the machine has no suitable address, or several.</exception>
    internal static IPEndPoint Advertise(string text, IPEndPoint listen, string ownBridge, params IReadOnlyList<string> managers)
    {
        if (text.Length > 0)
        {
            var (host, port) = Split(text, listen.Port);
            var address = Resolve(host);
            return address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)
                ? throw EngineException.BadRequest(
                    "advertise address must be a non-zero IP address or network interface (with optional port number)"
                )
                : new IPEndPoint(address, port);
        }

        return listen.Address.Equals(IPAddress.Any) || listen.Address.Equals(IPAddress.IPv6Any)
            ? new IPEndPoint(OnlyAddress(ownBridge, managers), listen.Port)
            : listen;
    }

    /// <summary>Checks a requested address for overlay traffic, which other nodes send there.</summary>
    /// <param name="requested">Address or interface. Empty for none.</param>
    /// <exception cref="EngineException">400: the address is 0.0.0.0 or ::, or the interface has none.</exception>
    internal static void CheckDataPath(string requested)
    {
        if (
            requested.Length > 0
            && Resolve(requested) is var address
            && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any))
        )
        {
            throw EngineException.BadRequest(
                "data path address must be a non-zero IP address or network interface (without a port number)"
            );
        }
    }

    /// <summary>Returns this machine's current address for overlay traffic. Empty for the advertised address.</summary>
    /// <param name="requested">Requested address or interface. Empty for none.</param>
    internal static string DataPath(string requested)
    {
        try
        {
            return requested.Length == 0 ? "" : Resolve(requested).ToString();
        }
        catch (EngineException)
        {
            // The interface no longer exists.
            return "";
        }
    }

    internal static bool IsLocal(IPAddress address) => OwnAddresses().Contains(address);

    /// <summary>
    /// Returns the record with this machine's current addresses: the new address of the requested interface, or the
    /// machine's only address if the advertised one no longer exists. Keeps the address if the choice is ambiguous, or
    /// if it never belonged to this machine.
    /// </summary>
    internal static NodeRecord Renewed(NodeRecord record, string ownBridge)
    {
        var advertise = IPEndPoint.Parse(record.AdvertiseAddress);
        if (!record.AdvertiseIsLocal || IsLocal(advertise.Address))
        {
            return record;
        }

        var listen = IPEndPoint.Parse(record.ListenAddress);
        IPAddress current;
        try
        {
            var requestedHost = record.AdvertiseWish is { Length: > 0 } requested ? Split(requested, advertise.Port).Host : "";
            current =
                requestedHost.Length > 0 && !IPAddress.TryParse(requestedHost, out _) ? Resolve(requestedHost) : OnlyAddress(ownBridge);
        }
        catch (EngineException)
        {
            return record;
        }

        var listensOnAdvertised = listen.Address.Equals(advertise.Address);
        return record with
        {
            AdvertiseAddress = new IPEndPoint(current, advertise.Port).ToString(),
            ListenAddress = listensOnAdvertised ? new IPEndPoint(current, listen.Port).ToString() : record.ListenAddress,
        };
    }

    /// <summary>Returns host:port of a manager to join. Host names are resolved when connecting.</summary>
    internal static string Remote(string text)
    {
        var (host, port) = Split(text, DefaultPort);
        return host.Contains(':') ? $"[{host}]:{port}" : $"{host}:{port}";
    }

    private static IPAddress OnlyAddress(string ownBridge, params IReadOnlyList<string> managers)
    {
        var own = OwnAddresses();
        var found = NetworkInterface
            .GetAllNetworkInterfaces()
            .Where(link =>
                link.NetworkInterfaceType != NetworkInterfaceType.Loopback
                && link.Name != ownBridge
                && !NodeLinks.IsOurs(link.Name)
                && link.OperationalStatus != OperationalStatus.Down
            )
            .SelectMany(link => Usable(link, own).Select(address => (link.Name, Address: address)))
            .ToList();
        var ipv4 = found.Where(f => f.Address.AddressFamily == AddressFamily.InterNetwork).ToList();
        var candidates = ipv4.Count > 0 ? ipv4 : found;
        var links = candidates.Select(one => one.Name).Distinct().ToList();
        var routed = managers.Select(AddressTowards).OfType<IPAddress>();
        return candidates.Count switch
        {
            1 => candidates[0].Address,
            > 1 when routed.FirstOrDefault(address => candidates.Any(one => one.Address.Equals(address))) is { } reachable => reachable,

            // The kernel reports a link as down for up to a second after it has got its carrier.
            0 when routed.FirstOrDefault(address => own.Contains(address) && !IPAddress.IsLoopback(address)) is { } early => early,
            0 => throw EngineException.BadRequest("could not find the system's IP address - specify one with --advertise-addr"),
            _ => throw EngineException.BadRequest(
                "could not choose an IP address to advertise since this system has multiple addresses on "
                    + $"{(links.Count > 1 ? "different interfaces" : "interface " + links[0])} "
                    + $"({candidates[0].Address} on {candidates[0].Name} and {candidates[1].Address} on {candidates[1].Name}) "
                    + "- specify one with --advertise-addr"
            ),
        };
    }

    /// <summary>Returns the local address of packets to the manager, or `null` if there is no route. Sends nothing.</summary>
    private static IPAddress? AddressTowards(string manager)
    {
        try
        {
            var (host, port) = Split(manager, DefaultPort);
            using var socket = new Socket(SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(host, port);
            return socket.LocalEndPoint is IPEndPoint { Address: var address }
                ? address.IsIPv4MappedToIPv6
                    ? address.MapToIPv4()
                    : address
                : null;
        }
        catch (SocketException)
        {
            return null;
        }
    }

    private static IPAddress Resolve(string host)
    {
        if (IPAddress.TryParse(host, out var address))
        {
            return address;
        }

        var link = NetworkInterface.GetAllNetworkInterfaces().FirstOrDefault(candidate => candidate.Name == host)
            ?? throw EngineException.BadRequest($"interface {host} not found");
        var addresses = Usable(link, OwnAddresses()).OrderBy(candidate => candidate.AddressFamily != AddressFamily.InterNetwork).ToList();
        return addresses.Count > 0
            ? addresses[0]
            : throw EngineException.BadRequest($"interface {host} has no usable IPv4 or IPv6 address");
    }

    private static IEnumerable<IPAddress> Usable(NetworkInterface link, HashSet<IPAddress> own) =>
        link.GetIPProperties().UnicastAddresses.Select(unicast => unicast.Address).Where(own.Contains);

    /// <summary>Returns the addresses of this machine, without link-local and floating ones.</summary>
    private static HashSet<IPAddress> OwnAddresses()
    {
        using var route = new RouteSocket();
        return
        [
            .. route
                .Addresses()
                .Where(one => !one.Address.IsIPv6LinkLocal && !FloatingAddresses.IsFloating(one))
                .Select(one => one.Address),
        ];
    }

    private static (string Host, int Port) Split(string text, int defaultPort)
    {
        if (text.Length == 0)
        {
            return ("", defaultPort);
        }

        if (
            IPAddress.TryParse(text, out var bareAddress)
            && (bareAddress.AddressFamily == AddressFamily.InterNetwork || !text.StartsWith('['))
        )
        {
            return (text, defaultPort);
        }

        var colon = text.LastIndexOf(':');
        if (colon < 0 || text.EndsWith(']'))
        {
            return (text.Trim('[', ']'), defaultPort);
        }

        return ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0
            ? (text[..colon].Trim('[', ']'), port)
            : throw EngineException.BadRequest($"invalid port in address {text}");
    }
}
