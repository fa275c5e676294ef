using System.Net;
using System.Net.Sockets;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Checkups;

/// <summary>Tries a published TCP port without knowing its protocol: it opens a connection, and closes it without any data.</summary>
internal static class PortTrial
{
    /// <summary>TCP_INFO of tcp(7), whose first byte is the state, and the state in which the FIN has not been acknowledged.</summary>
    private const int Info = 11,
        FinWait1 = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    /// <param name="address">An IP address with a port, or nothing.</param>
    /// <param name="limit">Ends the wait for an answer.</param>
    public static async Task<PortResult> RunAsync(string address, TimeProvider time, CancellationToken limit)
    {
        if (!IPEndPoint.TryParse(address, out var server))
        {
            return PortResult.NotTried;
        }

        using var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        var withoutAnswer = PortResult.Silent;
        try
        {
            await socket.ConnectAsync(server, limit);

            // Rules treat the later packets of a connection differently from its first.
            withoutAnswer = PortResult.Stalls;
            socket.Shutdown(SocketShutdown.Send);
            while (StateOf(socket) == FinWait1)
            {
                await Task.Delay(Pause, time, limit);
            }

            return PortResult.Works;
        }
        catch (OperationCanceledException)
        {
            return withoutAnswer;
        }
        catch (SocketException)
        {
            return PortResult.Refused;
        }
    }

    private static byte StateOf(Socket socket)
    {
        Span<byte> state = stackalloc byte[1];
        socket.GetRawSocketOption((int)ProtocolType.Tcp, Info, state);
        return state[0];
    }
}
