using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Networking.Overlay.Sealing;

/// <summary>
/// Finds out whose datagrams reach this node's sealed port, while all nodes do the same. A greeting has a zero byte, where sealed
/// datagrams have their version, then the trial's number and the sender's id. Thread-safe.
/// </summary>
internal sealed class SealedTrial(NetworkNamespace host, TimeProvider time)
{
    private const int Greetings = 10;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>The ids of the nodes that have not been heard, by their greetings.</summary>
    private volatile ConcurrentDictionary<string, string> _awaited = [];

    /// <summary>Returns whether a datagram is a greeting, and notes its sender.</summary>
    public bool Hear(ReadOnlySpan<byte> datagram)
    {
        if (datagram is not [0, ..])
        {
            return false;
        }

        _awaited.TryRemove(Encoding.ASCII.GetString(datagram), out _);
        return true;
    }

    /// <summary>Greets the other nodes for a second, and returns the ids of those that have not greeted this one meanwhile.</summary>
    public async Task<List<string>> RunAsync(string nodeId, NetworkTable nodes, CancellationToken cancellation)
    {
        var others = nodes.Peers.Remove(nodeId);
        var awaited = _awaited = new(others.Keys.ToDictionary(GreetingOf));
        var greeting = Encoding.ASCII.GetBytes(GreetingOf(nodeId));

        // From the sealed port itself, a greeting would open a firewall with states for the greetings of the others.
        using var socket = host.Run(() => new Socket(SocketType.Dgram, ProtocolType.Udp));
        for (var count = 0; count < Greetings && !others.IsEmpty; count++)
        {
            foreach (var peer in others.Values)
            {
                Send(socket, greeting, new IPEndPoint(IPAddress.Parse(peer.Underlay), SealedPath.PortOf(nodes)));
            }

            await Task.Delay(Pause, time, cancellation);
        }

        return [.. awaited.Values];

        string GreetingOf(string sender) => $"\0{nodes.Index} {sender}";
    }

    private static void Send(Socket socket, byte[] greeting, IPEndPoint peer)
    {
        try
        {
            socket.SendTo(greeting, peer);
        }
        catch (SocketException)
        {
            // There is no route, or a firewall refuses. The other node reports that it has not heard this one.
        }
    }
}
