using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Networking.Netlink;
using Swarm.Networking.Nftables;

namespace Swarm.Networking.Ports;

/// <summary>
/// Deletes connection tracking entries of published ports that moved. The kernel translates all packets of a connection
/// like its first one, so UDP clients that keep sending would never reach the new container, and TCP clients would time
/// out instead of being reset. Runs on a thread of its own, because listing the kernel's table is slow; queued requests
/// share one listing.
/// </summary>
internal sealed partial class FlowSweeper : IAsyncDisposable
{
    /// <summary>
    /// Maximum number of queued requests. Beyond it, the oldest is dropped, and its clients wait for their own timeout.
    /// </summary>
    private const int QueuedSweeps = 4096;

    private readonly ILogger _logger;
    private readonly FlowSocket _flows;
    private readonly RouteSocket _route;
    private readonly Channel<Sweep> _sweeps = Channel.CreateBounded<Sweep>(
        new BoundedChannelOptions(QueuedSweeps)
        {
            SingleReader = true,
            FullMode = BoundedChannelFullMode.DropOldest,
            AllowSynchronousContinuations = true,
        }
    );

    private readonly Task _loop;

    public FlowSweeper(NetworkNamespace host, ILogger logger)
    {
        _logger = logger;
        _flows = FlowSocket.In(host);
        _route = RouteSocket.In(host);
        _loop = Task.Factory.StartNew(Loop, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <param name="Gone">An address that no longer serves a published port.</param>
    /// <param name="Avoided">An address that gets no new connections.</param>
    /// <param name="Port">A port of the host, and <paramref name="IsUnwanted"/> selects among the flows to it.</param>
    private readonly record struct Sweep(
        IPAddress? Gone = null,
        IPAddress? Avoided = null,
        (ProtocolType Protocol, int Number) Port = default,
        FlowTest? IsUnwanted = null
    );

    /// <param name="isFromHost">Whether the client is a program of the host itself.</param>
    private delegate bool FlowTest(Flow flow, bool isFromHost);

    /// <summary>Resets the connections to ports that are no longer published.</summary>
    public void QueueWithdrawn(IReadOnlyCollection<PortForward> ports) => QueueGone(ports.Select(target => target.Address).Distinct());

    /// <summary>Resets the connections to addresses that no longer serve a published port.</summary>
    public void QueueGone(IEnumerable<IPAddress> addresses)
    {
        foreach (var address in addresses)
        {
            _sweeps.Writer.TryWrite(new Sweep(Gone: address));
        }
    }

    /// <summary>
    /// Deletes the flows that started before a port was published, and that nobody has accepted. The kernel would never translate their
    /// datagrams and their repeated SYNs, so these clients would hang.
    /// </summary>
    public void QueuePublished(IReadOnlyCollection<PortForward> ports)
    {
        foreach (
            var port in ports.Where(one => !one.IsRouted).GroupBy(one => (one.Port.Protocol, one.Port.HostPort, one.Address.AddressFamily))
        )
        {
            var now = port.Select(one => one.Address).ToHashSet();
            Queue(port.Key.Protocol, port.Key.HostPort, (flow, _) =>
                !flow.IsConnected && flow.AnsweredBy.AddressFamily == port.Key.AddressFamily && !now.Contains(flow.AnsweredBy)
            );
        }
    }

    /// <summary>Deletes the flows of the clients that a port no longer admits, so that its tasks cannot send to them either.</summary>
    public void QueueRefused(string protocol, int port, IPNetwork[] allowed) =>
        Queue(protocol, port, (flow, isFromHost) =>
            !isFromHost && !Array.Exists(allowed, network => network.Contains(flow.Client.Address))
        );

    /// <inheritdoc cref="FlowSocket.DeleteUnconnected"/>
    public void QueueAvoided(IEnumerable<IPAddress> addresses)
    {
        foreach (var address in addresses)
        {
            _sweeps.Writer.TryWrite(new Sweep(Avoided: address));
        }
    }

    public async ValueTask DisposeAsync()
    {
        _sweeps.Writer.TryComplete();
        await _loop;
        _flows.Dispose();
        _route.Dispose();
    }

    private void Queue(string protocol, int port, FlowTest isUnwanted) =>
        _sweeps.Writer.TryWrite(new Sweep(Port: ((ProtocolType)PortKey.NumberOf(protocol), port), IsUnwanted: isUnwanted));

    private void Loop()
    {
        while (_sweeps.Reader.WaitToReadAsync().AsTask().GetAwaiter().GetResult())
        {
            List<Sweep> sweeps = [];
            while (_sweeps.Reader.TryRead(out var sweep))
            {
                sweeps.Add(sweep);
            }

            try
            {
                _flows.DeleteAnsweredBy(sweeps.Select(sweep => sweep.Gone).OfType<IPAddress>().ToHashSet());
                _flows.DeleteUnconnected(sweeps.Select(sweep => sweep.Avoided).OfType<IPAddress>().ToHashSet());
                DeleteOfPorts(
                    sweeps.Where(sweep => sweep.IsUnwanted is not null).ToLookup(sweep => sweep.Port, sweep => sweep.IsUnwanted!)
                );
            }
            catch (NetlinkException error)
            {
                // New clients are not affected.
                LogFlowsKept(_logger, error.Message);
            }
        }
    }

    private void DeleteOfPorts(ILookup<(ProtocolType, int), FlowTest> tests)
    {
        if (tests.Count == 0)
        {
            return;
        }

        var own = _route.Addresses().Select(one => one.Address).ToHashSet();
        _flows.Delete(flow =>
            tests[(flow.Protocol, flow.Port)].Any(isUnwanted => isUnwanted(flow, IsOwn(flow.Client))) && IsOwn(flow.Called)
        );

        bool IsOwn(IPEndPoint end) => IPAddress.IsLoopback(end.Address) || own.Contains(end.Address);
    }

    [LoggerMessage(
        7105,
        LogLevel.Warning,
        "Could not flush conntrack: existing connections to a republished port may still reach the old container: {Reason}"
    )]
    private static partial void LogFlowsKept(ILogger logger, string reason);
}
