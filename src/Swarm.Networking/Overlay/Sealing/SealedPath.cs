using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Overlay.Sealing;

/// <summary>
/// Carries the frames of encrypted networks between nodes. Each has a TAP link in its bridge, in place of a VXLAN link. Its frames are
/// wrapped as VXLAN, encrypted and sent from the host, and the reverse. The kernel has no other way to another node, so nothing
/// leaves or arrives unencrypted, whatever the daemon does. Owned by one loop; two threads move the frames.
/// </summary>
internal sealed class SealedPath(NetworkNamespace host, string folder, TimeProvider time, ILogger logger) : IDisposable
{
    private const int IPv4AndUdp = 28,
        IPv6AndUdp = 48;

    /// <summary>The namespace through which VXLAN links of release 1.2 and earlier sent to the daemon.</summary>
    private readonly string _olderNamespace = Path.Combine(folder, "sealed");
    private Forwarder? _forwarder;
    private SealedEndpoint? _endpoint;
    private ImmutableDictionary<int, SealedNetwork> _networks = ImmutableDictionary<int, SealedNetwork>.Empty;
    private ImmutableDictionary<int, TunDevice> _links = ImmutableDictionary<int, TunDevice>.Empty;

    public SealedTrial Trial { get; } = new(host, time);

    /// <summary>Returns the host's UDP port for sealed datagrams: the one after VXLAN's.</summary>
    public static int PortOf(NetworkTable table) => table.DataPathPort + 1;

    /// <summary>Returns the MTU that is left for VXLAN packets.</summary>
    public static int MtuOf(int underlayMtu, bool ipv6) => underlayMtu - SealedFormat.Overhead - (ipv6 ? IPv6AndUdp : IPv4AndUdp);

    /// <summary>Starts the data path, or restarts it if the node's address changed.</summary>
    /// <exception cref="NetworkFault">
    /// The port is taken, or the kernel refuses. <see cref="NetworkFaultKind.Unsupported"/> if it has no tun device.
    /// </exception>
    public void Enter(SealedEndpoint wanted)
    {
        if (_endpoint == wanted)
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
            _forwarder = new Forwarder(new BatchSocket(Listen(wanted)), wanted, Trial, time, logger);
            _forwarder.SetNetworks(_networks);
            _forwarder.SetLinks(_links);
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

    /// <summary>Creates the link of a network, and closes its previous one. A link ends with the daemon.</summary>
    public void AddLink(VxlanLink tunnel, NetworkNamespace ns) =>
        SetLinks(_links.SetItem(tunnel.Vni, ns.Run(() => TunDevice.OpenWithOffloads(tunnel.Name))));

    public void Put(SealedNetwork network) => SetNetworks(_networks.SetItem(network.Vni, network));

    /// <summary>Removes all other networks, the data path with the last one, and what an older version has left.</summary>
    public void Retain(IEnumerable<int> identifiers)
    {
        var gone = _links.Keys.Union(_networks.Keys).Except(identifiers).ToList();
        SetNetworks(_networks.RemoveRange(gone));
        SetLinks(_links.RemoveRange(gone));
        if (_links.IsEmpty)
        {
            Stop();
        }

        NetworkNamespace.Delete(_olderNamespace);
    }

    public void Dispose()
    {
        Stop();
        SetLinks(_links.Clear());
    }

    private void SetNetworks(ImmutableDictionary<int, SealedNetwork> now)
    {
        _networks = now;
        _forwarder?.SetNetworks(now);
    }

    private void SetLinks(ImmutableDictionary<int, TunDevice> now)
    {
        var gone = _links.Values.Except(now.Values).ToList();
        _links = now;
        _forwarder?.SetLinks(now);
        gone.ForEach(link => link.Dispose());
    }

    private void Stop()
    {
        _forwarder?.Dispose();
        (_forwarder, _endpoint) = (null, null);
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
