using System.Net.Sockets;

namespace Swarm.Api.Client;

/// <summary>Connects an HTTP client to a server that listens on a unix socket.</summary>
public static class UnixConnection
{
    /// <exception cref="SocketException">No process listens on the socket.</exception>
    public static async ValueTask<Stream> OpenAsync(string path, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
