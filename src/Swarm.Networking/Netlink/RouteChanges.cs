using System.Net.Sockets;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Netlink;

/// <summary>
/// Subscribes to the kernel's notifications about links, addresses and IPv4 routes in the namespace of the calling thread
/// (rtnetlink(7)). Waiting needs neither a thread nor a timer.
/// </summary>
public sealed class RouteChanges : IDisposable
{
    private readonly NetlinkSocket _netlink = new(NetlinkRoute, receiveBytes: 0);
    private readonly Socket _socket;

    /// <exception cref="NetlinkException">The kernel refuses the subscription.</exception>
    public RouteChanges()
    {
        // The kernel does not announce the routes that it removes with a link or an address.
        _netlink.Subscribe(GroupLinks, GroupAddresses, GroupAddresses6, GroupRoutes);
        _socket = new Socket(new SafeSocketHandle(_netlink.Descriptor, ownsHandle: false));
    }

    /// <summary>Completes when something has changed since this object was created.</summary>
    public async Task WaitAsync(CancellationToken cancellation)
    {
        try
        {
            await _socket.ReceiveAsync(new byte[1], SocketFlags.Peek, cancellation);
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.NoBufferSpaceAvailable)
        {
            // There were more changes than the socket holds.
        }
    }

    public void Dispose()
    {
        _socket.Dispose();
        _netlink.Dispose();
    }
}
