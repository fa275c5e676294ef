using System.Net;
using System.Net.Sockets;
using Swarm.Api;
using Swarm.Security.Certificates;

namespace Swarm.Daemon.State;

/// <summary>Chooses the addresses in a node's record, from the request, the daemon's flags and this machine's interfaces.</summary>
/// <param name="ownBridge">Name of the container bridge, whose address is never advertised.</param>
/// <param name="hints">Cluster addresses from the daemon's flags.</param>
internal sealed class NodeRecords(string ownBridge, RestartHints hints)
{
    /// <summary>Below the ranges of random published ports and of outgoing connections.</summary>
    private const int FirstSparePort = 12377,
        SparePorts = 100;

    /// <param name="Requested">The requested advertise address or interface. Empty for automatic detection.</param>
    internal readonly record struct Addresses(IPEndPoint Listen, IPEndPoint Advertise, string Requested);

    /// <summary>Returns the addresses of a node that creates or joins a cluster.</summary>
    /// <param name="managers">Managers to join, as host:port. Empty for a new cluster.</param>
    internal Addresses Choose(string requestedListen, string requestedAdvertise, params IReadOnlyList<string> managers)
    {
        var listen = NodeAddresses.Listen(requestedListen);
        var requested = hints.AddressOrDefault(requestedAdvertise, listen);
        return new Addresses(listen, NodeAddresses.Advertise(requested, listen, ownBridge, managers), requested);
    }

    /// <summary>
    /// Returns the addresses of a worker, with a spare port if the default one is in use. Docker's workers do not listen, so
    /// their users expect that port not to matter. Behind a NAT, only the requested port can be reached.
    /// </summary>
    internal static Addresses WithFreePort(Addresses addresses)
    {
        var (listen, advertise, _) = addresses;
        if (listen.Port != NodeAddresses.DefaultPort || advertise.Port != listen.Port || !IsOwn(advertise.Address))
        {
            return addresses;
        }

        var port = Enumerable.Range(FirstSparePort, SparePorts).Prepend(listen.Port).FirstOrDefault(IsFree, listen.Port);
        return addresses with { Listen = new IPEndPoint(listen.Address, port), Advertise = new IPEndPoint(advertise.Address, port) };

        static bool IsOwn(IPAddress address) => IPAddress.IsLoopback(address) || NodeAddresses.IsLocal(address);

        bool IsFree(int port)
        {
            try
            {
                using var socket = new Socket(listen.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
                socket.Bind(new IPEndPoint(listen.Address, port));
                return true;
            }
            catch (SocketException e)
            {
                return e.SocketErrorCode != SocketError.AddressAlreadyInUse; // the start of the server reports other errors
            }
        }
    }

    internal static NodeRecord Create(NodeCredentials credentials, Addresses addresses, string dataPath) =>
        new(
            credentials.Identity.NodeId,
            credentials.Identity.ClusterId,
            addresses.Listen.ToString(),
            addresses.Advertise.ToString(),
            dataPath,
            addresses.Requested,
            NodeAddresses.IsLocal(addresses.Advertise.Address)
        );

    /// <summary>Returns the record with the address from the daemon's flags, or with this machine's current addresses.</summary>
    internal NodeRecord AfterRestart(NodeRecord record)
    {
        if (hints.AdvertiseAddress is not { Length: > 0 } requested)
        {
            return NodeAddresses.Renewed(record, ownBridge);
        }

        var listen = IPEndPoint.Parse(record.ListenAddress);
        var advertise = NodeAddresses.Advertise(requested, listen, ownBridge);
        var isListenAddressGone =
            !listen.Address.Equals(IPAddress.Any) && !listen.Address.Equals(IPAddress.IPv6Any) && !NodeAddresses.IsLocal(listen.Address);
        return record with
        {
            AdvertiseAddress = advertise.ToString(),
            AdvertiseWish = requested,
            AdvertiseIsLocal = NodeAddresses.IsLocal(advertise.Address),
            ListenAddress = isListenAddressGone ? new IPEndPoint(advertise.Address, listen.Port).ToString() : record.ListenAddress,
        };
    }

    /// <summary>Returns the record of a survivor that becomes the only manager, with the addresses of the request.</summary>
    internal NodeRecord ForRecovery(NodeRecord record, SwarmInit request)
    {
        NodeAddresses.CheckDataPath(request.DataPathAddress);
        var listen =
            request.ListenAddress.Length > 0 ? NodeAddresses.Listen(request.ListenAddress) : IPEndPoint.Parse(record.ListenAddress);
        var current = NodeAddresses.Renewed(record, ownBridge);
        var advertise =
            request.AdvertiseAddress.Length > 0
                ? NodeAddresses.Advertise(request.AdvertiseAddress, listen, ownBridge)
                : new IPEndPoint(IPEndPoint.Parse(current.AdvertiseAddress).Address, listen.Port);
        return current with
        {
            ListenAddress = listen.ToString(),
            DataPathAddress = request.DataPathAddress.Length > 0 ? request.DataPathAddress : record.DataPathAddress,
            AdvertiseAddress = advertise.ToString(),
            AdvertiseWish = request.AdvertiseAddress.Length > 0 ? request.AdvertiseAddress : record.AdvertiseWish,
            AdvertiseIsLocal = NodeAddresses.IsLocal(advertise.Address),
        };
    }
}
