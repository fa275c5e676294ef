using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;
using Swarm.Networking.Sandboxes;

namespace Swarm.Networking.Overlay.Sealing;

/// <summary>
/// The underlay of encrypted networks. Their VXLAN links send through a namespace that has only a tun link, which leads
/// to all other nodes. Packets from the tun link are encrypted and sent from the host; datagrams that the host receives
/// are decrypted and written to the tun link. The host itself has no VXLAN link of these networks, so unencrypted
/// packets are never accepted. Owned by one loop; two threads move the packets.
/// </summary>
/// <param name="onBroken">Called from any thread when the data path fails; must not block.</param>
internal sealed class SealedPath(NetworkNamespace host, string folder, TimeProvider time, ILogger logger, Action onBroken) : IDisposable
{
    private const string LinkName = "sealed";
    private const int IPv4AndUdp = 28,
        IPv6AndUdp = 48;

    private readonly string _path = Path.Combine(folder, "sealed");
    private NetworkNamespace? _namespace;
    private RouteSocket? _route;
    private TunForwarder? _forwarder;
    private SealedEndpoint? _endpoint;
    private ImmutableDictionary<int, SealedNetwork> _networks = ImmutableDictionary<int, SealedNetwork>.Empty;

    /// <summary>A socket in the namespace that VXLAN links must be created from.</summary>
    public RouteSocket Route => _route ?? throw new InvalidOperationException("there is no encrypted network");

    /// <summary>Whether the data path was started and has failed.</summary>
    public bool IsBroken => _forwarder is { HasFailed: true };

    /// <summary>Returns the host's UDP port for sealed datagrams: the one after VXLAN's.</summary>
    public static int PortOf(NetworkTable table) => table.DataPathPort + 1;

    /// <summary>Returns the MTU that is left for VXLAN packets.</summary>
    public static int MtuOf(int underlayMtu, bool ipv6) => underlayMtu - SealedFormat.Overhead - (ipv6 ? IPv6AndUdp : IPv4AndUdp);

    /// <summary>Starts the data path, or restarts it if it failed or the node's address changed.</summary>
    /// <exception cref="NetworkFault">
    /// The port is taken, or the kernel refuses. <see cref="NetworkFaultKind.Unsupported"/> if it has no tun device.
    /// </exception>
    public void Enter(SealedEndpoint wanted)
    {
        if (_endpoint == wanted && _forwarder is { HasFailed: false })
        {
            return;
        }

        if (TunDevice.Problem is { } problem)
        {
            throw new NetworkFault(NetworkFaultKind.Unsupported, $"this node cannot encrypt networks: {problem}");
        }

        Stop();
        try
        {
            _namespace ??= NetworkNamespace.IsNamespace(_path) ? NetworkNamespace.Open(_path) : NetworkNamespace.Create(_path);
            _route ??= RouteSocket.In(_namespace);

            // A process that was just forked holds a copy of the previous descriptor until it calls exec, which keeps
            // the link alive.
            _route.TryDeleteLink(LinkName);
            var device = _namespace.Run(() => TunDevice.Open(LinkName));
            try
            {
                Prepare(wanted);
                _forwarder = new TunForwarder(device, Listen(wanted), wanted, time, logger, onBroken);
                _forwarder.SetNetworks(_networks);
            }
            catch
            {
                device.Dispose();
                throw;
            }

            _endpoint = wanted;
        }
        catch (Exception error) when (error is IOException or SocketException)
        {
            var isTaken = error is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse };
            throw new NetworkFault(
                NetworkFaultKind.Refused,
                isTaken
                    ? $"another program uses UDP port {wanted.SealedPort} of this host, which encrypted networks need"
                    : $"cannot start the encrypted data path: {error.Message}",
                error
            );
        }
    }

    public void Put(SealedNetwork network) => Set(_networks.SetItem(network.Vni, network));

    /// <summary>Removes a network, and the data path with the last one.</summary>
    public void Remove(int vni)
    {
        Set(_networks.Remove(vni));
        LeaveIfUnused();
    }

    /// <summary>Removes the data path if there is no encrypted network. An earlier run may have left one.</summary>
    public void LeaveIfUnused()
    {
        if (_networks.IsEmpty)
        {
            Leave();
        }
    }

    /// <summary>Removes the data path and its namespace, also those of an earlier run.</summary>
    public void Leave()
    {
        _networks = _networks.Clear();
        Dispose();
        NetworkNamespace.Delete(_path);
    }

    public void Dispose()
    {
        Stop();
        _route?.Dispose();
        _namespace?.Dispose();
        (_route, _namespace) = (null, null);
    }

    private void Set(ImmutableDictionary<int, SealedNetwork> now)
    {
        _networks = now;
        _forwarder?.SetNetworks(now);
    }

    private void Stop()
    {
        _forwarder?.Dispose();
        (_forwarder, _endpoint) = (null, null);
    }

    /// <summary>Gives the tun link this node's address and a route to all other nodes.</summary>
    private void Prepare(SealedEndpoint wanted)
    {
        Route.SetMtu(LinkName, MtuOf(wanted.UnderlayMtu, wanted.Own.IsIPv6()));
        if (wanted.Own.IsIPv6())
        {
            _namespace!.Run(() =>
            {
                Sysctl.Set($"net/ipv6/conf/{LinkName}/disable_ipv6", "0");
                Sysctl.Set($"net/ipv6/conf/{LinkName}/accept_ra", "0");
            });
        }

        Route.SetUp(LinkName);
        Route.AddAddress(LinkName, wanted.Own, IpAddresses.Bits(wanted.Own.AddressFamily));
        Route.AddRoute(new IPNetwork(wanted.Own.IsIPv6() ? IPAddress.IPv6Any : IPAddress.Any, 0), null, LinkName);
    }

    private Socket Listen(SealedEndpoint wanted) =>
        host.Run(() =>
        {
            var socket = new Socket(wanted.Own.AddressFamily, SocketType.Dgram, ProtocolType.Udp) { Blocking = false };
            try
            {
                // Datagrams arrive in bursts, so the buffers exceed the usual limit (socket(7), SO_RCVBUFFORCE,
                // SO_SNDBUFFORCE). Only real root may exceed it (SO_RCVBUF, SO_SNDBUF).
                const int socketLevel = 1,
                    bufferBytes = 8 << 20;
                var (receiveBuffer, sendBuffer) = OwnUserNamespace.IsNested ? (8, 7) : (33, 32);
                socket.SetRawSocketOption(socketLevel, receiveBuffer, BitConverter.GetBytes(bufferBytes));
                socket.SetRawSocketOption(socketLevel, sendBuffer, BitConverter.GetBytes(bufferBytes));
                var any = wanted.Own.IsIPv6() ? IPAddress.IPv6Any : IPAddress.Any;
                socket.Bind(new IPEndPoint(wanted.IsOnHost ? wanted.Own : any, wanted.SealedPort));
                return socket;
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        });
}

/// <summary>The address and ports of a node's encrypted data path.</summary>
/// <param name="Own">The address that other nodes send to.</param>
/// <param name="IsOnHost">
/// Whether the host has that address. Otherwise it belongs to a NAT in front of the host.
/// </param>
/// <param name="Port">UDP port of VXLAN.</param>
internal sealed record SealedEndpoint(IPAddress Own, bool IsOnHost, int UnderlayMtu, int Port, int SealedPort);
