using System.Net;
using System.Net.Sockets;
using Swarm.Chaos.Probes;
using Swarm.Compose.Conversion;
using Swarm.Networking.Ports;

namespace Swarm.Chaos.OwnTests;

/// <summary>
/// Offers the TCP ports that a stack publishes at this machine's loopback address, as Compose does. A connection enters the cluster on
/// the node of the probes, which no fault hits, and follows its service wherever that runs.
/// </summary>
internal sealed class PublishedPorts : IDisposable
{
    /// <summary>The most connections to one port. Further clients wait in the listener's queue.</summary>
    private const int MaxConnections = 4096;

    private readonly List<(Socket Listener, string Service, int Target)> _ports = [];

    /// <exception cref="RunException">A port is in use, or has two targets.</exception>
    public PublishedPorts(IEnumerable<StackService> services)
    {
        var published =
            from service in services
            from port in service.Spec.EndpointSpec?.Ports ?? []
            where port is { PublishedPort: > 0, Protocol: null or "tcp" }
            select (service.Key, Number: (int)port.PublishedPort!, Target: (int)port.TargetPort!);
        if (published.Distinct().GroupBy(port => port.Number).FirstOrDefault(same => same.Count() > 1) is { } twice)
        {
            var targets = string.Join(" and ", twice.Select(port => $"{port.Key}:{port.Target}"));
            throw new RunException($"port {twice.Key} cannot lead the tests to both {targets}: it must be the same in both versions");
        }

        foreach (var (service, number, target) in published.Distinct())
        {
            var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            _ports.Add((listener, service, target));
            try
            {
                listener.Bind(new IPEndPoint(IPAddress.Loopback, number));
                listener.Listen();
            }
            catch (SocketException e)
            {
                Dispose();
                throw new RunException($"cannot offer {service} to the tests at 127.0.0.1:{number}: {e.Message}", e);
            }
        }
    }

    public IEnumerable<string> Descriptions => _ports.Select(port => $"{port.Service} at {port.Listener.LocalEndPoint}");

    /// <summary>Forwards connections until cancelled.</summary>
    public Task RunAsync(Connect connect, CancellationToken stop) =>
        Task.WhenAll(
            _ports.Select(port => ServeAsync(port.Listener, token => ConnectAsync(connect, port.Service, port.Target, token), stop))
        );

    public void Dispose() => _ports.ForEach(port => port.Listener.Dispose());

    private static async Task<Socket> ConnectAsync(Connect connect, string service, int port, CancellationToken cancellation)
    {
        try
        {
            return await connect(service, port, cancellation);
        }
        catch (IOException e)
        {
            throw new SocketException((int)SocketError.ConnectionRefused, e.Message); // a service without a task has no address
        }
    }

    private static async Task ServeAsync(Socket listener, Func<CancellationToken, Task<Socket>> connect, CancellationToken stop)
    {
        var open = new List<Task>();
        try
        {
            while (true)
            {
                open.Add(StreamRelay.RunAsync(await listener.AcceptAsync(stop), connect, stop));
                open.RemoveAll(relay => relay.IsCompletedSuccessfully);
                if (open.Count >= MaxConnections)
                {
                    await Task.WhenAny(open);
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            await Task.WhenAll(open);
        }
    }
}
