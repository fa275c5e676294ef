using System.Net;
using System.Net.Sockets;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Connections;

/// <summary>Tries whether this kernel can abort a socket. Its errors do not tell: a missing module looks like a missing socket.</summary>
public static class AbortTrial
{
    /// <summary>Returns why it cannot, or <c>null</c> if it can.</summary>
    public static string? FindObstacle()
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            using var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            client.Connect(listener.LocalEndpoint);
            using var sockets = new TcpSockets();
            sockets.Abort(sockets.List().Where(one => one.Local.Equals(client.LocalEndPoint) && one.Remote.Equals(listener.LocalEndpoint)));
            return client.Poll(TimeSpan.Zero, SelectMode.SelectRead) ? null : "it does not list its TCP sockets";
        }
        catch (Exception error) when (error is IOException or SocketException)
        {
            return error.Message;
        }
    }
}
