using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Networking.Netlink;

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
        _loop = Task.Factory.StartNew(Loop, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <param name="Gone">An address that no longer serves a published port.</param>
    /// <param name="UdpPort">A port of the host that now leads to <paramref name="Now"/>.</param>
    private readonly record struct Sweep(IPAddress? Gone, int UdpPort, IPAddress? Now, IPAddress? Avoided = null);

    /// <summary>Resets the connections to ports that are no longer published.</summary>
    public void QueueWithdrawn(IReadOnlyCollection<PortForward> ports) => QueueGone(ports.Select(target => target.Address).Distinct());

    /// <summary>Resets the connections to addresses that no longer serve a published port.</summary>
    public void QueueGone(IEnumerable<IPAddress> addresses)
    {
        foreach (var address in addresses)
        {
            _sweeps.Writer.TryWrite(new Sweep(address, 0, null));
        }
    }

    /// <summary>
    /// Deletes UDP flows that started before a port was published. The kernel would never translate their packets, so
    /// these clients would not reach the container.
    /// </summary>
    public void QueuePublished(IReadOnlyCollection<PortForward> ports)
    {
        foreach (var (port, address, _) in ports.Where(target => target is { IsRouted: false, Port.Protocol: "udp" }))
        {
            _sweeps.Writer.TryWrite(new Sweep(null, port.HostPort, address));
        }
    }

    /// <inheritdoc cref="FlowSocket.DeleteUnconnected"/>
    public void QueueAvoided(IEnumerable<IPAddress> addresses)
    {
        foreach (var address in addresses)
        {
            _sweeps.Writer.TryWrite(new Sweep(null, 0, null, address));
        }
    }

    public async ValueTask DisposeAsync()
    {
        _sweeps.Writer.TryComplete();
        await _loop;
        _flows.Dispose();
    }

    private void Loop()
    {
        while (_sweeps.Reader.WaitToReadAsync().AsTask().GetAwaiter().GetResult())
        {
            var gone = new HashSet<IPAddress>();
            var avoided = new HashSet<IPAddress>();
            var ports = new Dictionary<(int, AddressFamily), HashSet<IPAddress>>();
            while (_sweeps.Reader.TryRead(out var sweep))
            {
                if (sweep.Gone is not null)
                {
                    gone.Add(sweep.Gone);
                }
                else if (sweep.Avoided is not null)
                {
                    avoided.Add(sweep.Avoided);
                }
                else if (!ports.TryAdd((sweep.UdpPort, sweep.Now!.AddressFamily), [sweep.Now]))
                {
                    ports[(sweep.UdpPort, sweep.Now.AddressFamily)].Add(sweep.Now);
                }
            }

            try
            {
                _flows.DeleteAnsweredBy(gone);
                _flows.DeleteUnconnected(avoided);
                if (ports.Count > 0)
                {
                    _flows.Delete(flow =>
                        flow.Protocol == ProtocolType.Udp
                        && ports.TryGetValue((flow.Port, flow.AnsweredBy.AddressFamily), out var now)
                        && !now.Contains(flow.AnsweredBy)
                    );
                }
            }
            catch (NetlinkException error)
            {
                // New clients are not affected.
                LogFlowsKept(_logger, error.Message);
            }
        }
    }

    [LoggerMessage(
        7105,
        LogLevel.Warning,
        "Could not flush conntrack: existing connections to a republished port may still reach the old container: {Reason}"
    )]
    private static partial void LogFlowsKept(ILogger logger, string reason);
}
