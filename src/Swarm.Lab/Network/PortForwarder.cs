using System.Net;
using System.Net.Sockets;
using Swarm.Lab.Nodes;
using Swarm.Lab.Processes;
using Swarm.Lab.State;
using Swarm.Networking.Ports;

namespace Swarm.Lab.Network;

/// <summary>
/// Forwards the connections to one published port in a process of its own (`swarm lab forward`). The process runs in the
/// network namespace that connects the nodes, and inherits a listening socket of this machine. So it reaches the nodes, and
/// nothing that it sends can leave the machine.
/// </summary>
public sealed class PortForwarder(LabHost host, string lab, PublishedPort port)
{
    /// <summary>Maximum number of connections. Other clients wait in the listener's queue.</summary>
    private const int MaxConnections = 4096;

    /// <summary>Time within which a node must accept a connection if another one can be tried. Allows for one lost packet.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly LabStore _store = new(host);
    private readonly SemaphoreSlim _free = new(MaxConnections);

    /// <summary>The node that accepted the last connection. It gets the next one, too.</summary>
    private volatile string _last = "";

    /// <summary>Serves clients until the process is killed.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var listener = new Socket(new SafeSocketHandle(DetachedProcess.FirstInherited, ownsHandle: true));
        Readiness.Report();
        while (true)
        {
            await _free.WaitAsync(cancellation);
            try
            {
                _ = ForwardAsync(await listener.AcceptAsync(cancellation), cancellation);
            }
            catch (SocketException error)
            {
                // A single connection failed, or no file descriptor is free.
                _free.Release();
                await Console.Error.WriteLineAsync($"port {port.Port}: cannot accept a client: {error.Message}");
                await Task.Delay(RetryDelay, host.Time, cancellation);
            }
        }
    }

    /// <summary>
    /// Returns the nodes in the order in which a connection tries them. Without its daemon, a node's containers can still
    /// accept connections. Nodes that are off or paused are skipped.
    /// </summary>
    internal static IEnumerable<string> Order(IEnumerable<(string Name, NodeCondition Condition)> nodes, string last) =>
        nodes
            .Where(n => n.Condition is NodeCondition.Running or NodeCondition.DaemonDown)
            .OrderByDescending(n => n.Condition)
            .ThenByDescending(n => n.Name == last)
            .Select(n => n.Name);

    private async Task ForwardAsync(Socket client, CancellationToken cancellation)
    {
        try
        {
            await StreamRelay.RunAsync(client, ConnectAsync, cancellation);
        }
        catch (LabException)
        {
            // The lab is being removed, and this process with it.
        }
        finally
        {
            _free.Release();
        }
    }

    private async Task<Socket> ConnectAsync(CancellationToken cancellation)
    {
        var record = _store.Get(lab);
        var first = record.Ports.FirstOrDefault(published => published.Port == port.Port)?.Node ?? _last;
        var nodes = Order(record.Nodes.Select(n => (n.Name, new NodeMachine(host, record, n).Condition)), first).ToList();
        var reached = nodes.FindAll(name => !Partition.Unheard(record, name).Contains(Cut.Outside));
        nodes = reached.Count > 0 ? reached : nodes;
        foreach (var name in nodes)
        {
            // Once it is connected, silence stays silence: only the client may give a connection up.
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            using var limit = new CancellationTokenSource(name == nodes[^1] ? Timeout.InfiniteTimeSpan : ConnectTimeout, host.Time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
            try
            {
                await socket.ConnectAsync(new IPEndPoint(AddressPlan.Node(record, record.Node(name)), port.Target), linked.Token);
                _last = name;
                return socket;
            }
            catch (Exception e) when (e is SocketException || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
            {
                socket.Dispose(); // try the next node
            }
        }

        throw new SocketException((int)SocketError.ConnectionRefused);
    }
}
