using System.Net;
using System.Net.Sockets;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Floating;

/// <summary>The sockets of one floating address on one link. Errors of the kernel are thrown as <see cref="IOException"/>.</summary>
internal sealed class FloatingLink : IFloatingLink, IDisposable
{
    /// <summary>Only a packet that no router has forwarded has this time to live.</summary>
    private const byte Hops = 255;

    // ip(7), and the offset of the time to live in the header
    private const int Ip = 0,
        MulticastLink = 32,
        MulticastHops = 33,
        MulticastLoop = 34,
        Join = 35,
        HopsOffset = 8;

    // ipv6(7), RFC 3542
    private const int Ip6 = 41,
        Checksum6 = 7,
        MulticastHops6 = 18,
        MulticastLoop6 = 19,
        Join6 = 20,
        HopsOffset6 = 7;

    public const ushort Arp = 0x0806;

    private static readonly IPAddress AllNodes = IPAddress.Parse("ff02::1");

    private readonly IPAddress _address;

    /// <summary>Orders the changes of the address, which come from two threads.</summary>
    private readonly Lock _lock = new();
    private readonly RouteSocket _route;
    private bool _isHeld;

    public FloatingLink(IPAddress address, FloatingPlace place)
    {
        (_address, Place) = (address, place);
        Socket = RawSocket.ForProtocol(address.AddressFamily, Advertisement.Protocol, place.Link.Index);
        try
        {
            Configure(BitConverter.GetBytes(place.Link.Index));
            _route = new RouteSocket();
        }
        catch
        {
            Socket.Dispose();
            throw;
        }
    }

    public FloatingPlace Place { get; }

    /// <summary>Receives the advertisements of other machines.</summary>
    public RawSocket Socket { get; }

    public static RawSocket OpenNeighbourDiscovery(FloatingPlace place)
    {
        var socket = RawSocket.ForProtocol(AddressFamily.InterNetworkV6, (int)ProtocolType.IcmpV6, place.Link.Index);
        socket.SetOption(Ip6, MulticastHops6, Hops);
        socket.SetOption(Ip6, MulticastLoop6, 0);
        return socket;
    }

    public void Send(Advertisement advertisement) =>
        Socket.Send(advertisement.ToBytes(), _address.IsIPv6() ? Advertisement.Group6 : Advertisement.Group);

    public void Hold()
    {
        lock (_lock)
        {
            _isHeld = true;
            Renew();
        }
    }

    /// <summary>Extends the lifetime of the address, if this node holds it.</summary>
    public void Renew()
    {
        lock (_lock)
        {
            if (_isHeld)
            {
                _route.LeaseAddress(Place.Link.Index, _address, Election.Lifetime);
            }
        }
    }

    public void Release()
    {
        lock (_lock)
        {
            _isHeld = false;
            _route.TryDeleteAddress(Place.Link.Index, _address);
        }
    }

    public void Announce()
    {
        var (mac, address) = (Place.Link.Mac.GetAddressBytes(), _address.GetAddressBytes());
        if (_address.IsIPv6())
        {
            // A neighbour advertisement with the flag Override and the target's hardware address (RFC 4861, section 4.4).
            using var socket = OpenNeighbourDiscovery(Place);
            socket.Send([136, 0, 0, 0, 0x20, 0, 0, 0, .. address, 2, 1, .. mac], AllNodes);
        }
        else
        {
            // An ARP request for the sender's own address (RFC 5227, section 2.3).
            using var socket = RawSocket.ForFrames(Place.Link.Index);
            socket.Broadcast([0, 1, 8, 0, 6, 4, 0, 1, .. mac, .. address, 0, 0, 0, 0, 0, 0, .. address], Arp);
        }
    }

    public void Dispose()
    {
        Socket.Dispose();
        _route.Dispose();
    }

    private void Configure(byte[] link)
    {
        Socket.ReceiveOnly(_address.IsIPv6() ? HopsOffset6 : HopsOffset, Hops);
        if (_address.IsIPv6())
        {
            Socket.SetOption(Ip6, Checksum6, Advertisement.ChecksumOffset);
            Socket.SetOption(Ip6, MulticastHops6, Hops);
            Socket.SetOption(Ip6, MulticastLoop6, 0);
            Socket.Bind(Place.Source);
            Socket.SetOption(Ip6, Join6, [.. Advertisement.Group6.GetAddressBytes(), .. link]);
        }
        else
        {
            // struct ip_mreqn. Its second address becomes the source.
            byte[] membership = [.. Advertisement.Group.GetAddressBytes(), .. Place.Source.GetAddressBytes(), .. link];
            Socket.SetOption(Ip, MulticastHops, Hops);
            Socket.SetOption(Ip, MulticastLoop, 0);
            Socket.SetOption(Ip, MulticastLink, membership);
            Socket.SetOption(Ip, Join, membership);
        }
    }
}
