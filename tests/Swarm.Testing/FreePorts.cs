using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Swarm.Testing;

/// <summary>
/// Reserves TCP ports for programs that must be told their port. The kernel could give a port of its own choice to any other socket before
/// such a program binds it. So these lie below its range, and below the ports that a cluster publishes by itself.
/// </summary>
public static class FreePorts
{
    private const int First = 21_000,
        Count = 4_000;

    /// <summary>The name of an abstract Unix socket exists only once, until its process ends. That excludes other programs.</summary>
    private static readonly ConcurrentBag<Socket> Claims = [];

    public static int Take() => Enumerable.Range(First, Count).First(port => TryClaim(port) && IsUnused(port));

    private static bool TryClaim(int port)
    {
        var claim = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        if (!TryBind(claim, new UnixDomainSocketEndPoint($"\0swarm-test-port-{port}")))
        {
            claim.Dispose();
            return false;
        }

        Claims.Add(claim);
        return true;
    }

    /// <summary>It does not listen, because a process that another test is starting would then keep the port in use.</summary>
    private static bool IsUnused(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        return TryBind(socket, new IPEndPoint(IPAddress.Loopback, port));
    }

    private static bool TryBind(Socket socket, EndPoint address)
    {
        try
        {
            socket.Bind(address);
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            return false;
        }
    }
}
