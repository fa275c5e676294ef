using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Swarm.Chaos.Access;
using Swarm.Linux;

namespace Swarm.Chaos.Stacks;

/// <summary>
/// The network of a container that is attached to all networks of the stack, on a node that no fault hits. Connections from
/// here find services by name, as those of any other container do.
/// </summary>
/// <param name="pid">The container's process.</param>
/// <param name="outside">The namespace from which the nodes' published ports are reached.</param>
/// <param name="node">The address of the container's node.</param>
public sealed class ClientNetwork(int pid, string outside, IPAddress node) : IDisposable
{
    /// <summary>The host under which probes reach the ports that the stack publishes.</summary>
    public const string PublishedHost = "localhost";

    private readonly NetworkNamespace _inside = NetworkNamespace.Open(string.Create(CultureInfo.InvariantCulture, $"/proc/{pid}/ns/net"));
    private readonly NetworkNamespace _outside = NetworkNamespace.Open(outside);
    private int _question;

    public NetworkNamespace Namespace => _inside;

    internal IPAddress Node => node;

    /// <summary>Connects to the first address of a name that accepts.</summary>
    /// <exception cref="IOException">The name has no address.</exception>
    /// <exception cref="SocketException">No address accepts.</exception>
    public async Task<Socket> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        if (host == PublishedHost)
        {
            return await ConnectAsync(_outside, node, port, cancellation);
        }

        var addresses = IPAddress.TryParse(host, out var address) ? [address] : await ResolveAsync(host, cancellation);
        for (var i = 0; ; i++)
        {
            try
            {
                return await ConnectAsync(_inside, addresses[i], port, cancellation);
            }
            catch (SocketException) when (i + 1 < addresses.Count)
            {
                // Try the next address.
            }
        }
    }

    public void Dispose()
    {
        _inside.Dispose();
        _outside.Dispose();
    }

    private async Task<IReadOnlyList<IPAddress>> ResolveAsync(string host, CancellationToken cancellation)
    {
        var found = await NameQuestion.AskAsync(_inside, host, (ushort)Interlocked.Increment(ref _question), cancellation);
        return found.Count > 0 ? [.. found.Select(IPAddress.Parse)] : throw new IOException($"the name {host} has no address");
    }

    private static async Task<Socket> ConnectAsync(NetworkNamespace space, IPAddress address, int port, CancellationToken cancellation)
    {
        var socket = space.Run(() => new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true });
        try
        {
            await socket.ConnectAsync(address, port, cancellation);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
