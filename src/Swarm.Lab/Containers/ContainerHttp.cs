using System.Net;
using System.Net.Sockets;
using Swarm.Networking.Netlink;

namespace Swarm.Lab.Containers;

/// <summary>
/// Gives a share of the plain HTTP requests to one container a wrong answer, until it is disposed. Rules take the packets of a chosen
/// connection away, and a thread of this process sends others in their place. Unlike a proxy, that reaches connections which are already
/// open, and leaves all others alone.
/// </summary>
public sealed class ContainerHttp : IAsyncDisposable
{
    private const int PollMilliseconds = 20;

    private readonly ContainerFirewall _firewall;
    private readonly PacketLog _log;
    private readonly Socket _raw;
    private readonly Task _answering;
    private volatile bool _isOver;

    private ContainerHttp(ContainerFirewall firewall, PacketLog log, Socket raw, WrongAnswer answer)
    {
        (_firewall, _log, _raw) = (firewall, log, raw);
        _answering = Task.Factory.StartNew(
            () => Answer(answer),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    /// <param name="pid">A process of the container.</param>
    /// <param name="share">Above 0, and at most 1.</param>
    /// <param name="callers">Their addresses. Empty for all outside the container.</param>
    /// <exception cref="IOException">The container has ended, or the kernel refuses.</exception>
    public static async Task<ContainerHttp> StartAsync(
        int pid,
        WrongAnswer answer,
        double share,
        IReadOnlyList<string> callers,
        CancellationToken cancellation
    )
    {
        var firewall = ContainerFirewall.Open(pid, $"chaos_{Guid.NewGuid():N}");
        PacketLog? log = null;
        Socket? raw = null;
        try
        {
            log = PacketLog.In(firewall.Namespace);
            raw = firewall.Namespace.Run(static () => new Socket(AddressFamily.InterNetwork, SocketType.Raw, ProtocolType.Raw));
            await firewall.SetAsync(Rules(answer, share, callers, log.Statement), cancellation);
            return new ContainerHttp(firewall, log, raw, answer);
        }
        catch
        {
            raw?.Dispose();
            log?.Dispose();
            firewall.Dispose();
            throw;
        }
    }

    /// <summary>Returns the number of wrong answers so far, and the ports that got only data which is not plain HTTP.</summary>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public (long Answers, IReadOnlyList<string> OtherPorts) Count()
    {
        var listing = _firewall.List();
        return (listing.Packets, [.. listing.Elements("used").Except(listing.Elements("http"))]);
    }

    /// <exception cref="IOException">The kernel refuses.</exception>
    public async ValueTask DisposeAsync()
    {
        using (_firewall)
        using (_log)
        using (_raw)
        {
            try
            {
                await _firewall.ClearAsync(CancellationToken.None);
            }
            finally
            {
                _isOver = true;
                await _answering;
            }
        }
    }

    /// <summary>A connection is "marked" while its response is to be cut, and "taken" once its server must not hear of it.</summary>
    private static string Rules(WrongAnswer answer, double share, IReadOnlyList<string> callers, string log)
    {
        const string incoming = "ip saddr . tcp sport";
        const string outgoing = "ip daddr . tcp dport";
        var choice = answer.Status is null ? $"add @marked {{ {incoming} }}" : $"counter add @taken {{ {incoming} }} {log} drop";
        var cut = $"{outgoing} @marked counter add @taken {{ {outgoing} }} {log} reject with tcp reset";
        return $$"""
            set taken { type ipv4_addr . inet_service; flags dynamic, timeout; timeout 1m; }
            set marked { type ipv4_addr . inet_service; flags dynamic, timeout; timeout 1h; }
            set used { type inet_service; flags dynamic; }
            set http { type inet_service; flags dynamic; }
            chain chosen { {{ContainerFirewall.Chance(share)}} {{choice}}; }
            chain data {
                tcp flags & psh != 0 add @used { tcp dport }
                meta nfproto ipv6 return
                {{PayloadMatch.RequestRules("/", "add @http { tcp dport }")}}
                {{PayloadMatch.RequestRules(answer.Path, "goto chosen")}}
            }
            chain in {
                type filter hook input {{ContainerFirewall.Early}};
                iifname lo accept
                tcp flags & syn != 0 delete @taken { {{incoming}} } delete @marked { {{incoming}} } accept
                {{incoming}} @taken {{log}} drop
                {{ContainerFirewall.From(callers)}} ct direction original jump data
            }
            chain out {
                type filter hook output {{ContainerFirewall.Early}};
                ip ttl {{TcpSegment.OwnTimeToLive}} accept
                {{outgoing}} @taken reject with tcp reset
                {{PayloadMatch.Rules(WrongAnswer.ResponseStart, cut)}}
            }
            """;
    }

    private void Answer(WrongAnswer answer)
    {
        while (!_isOver)
        {
            foreach (var segment in _log.Read(PollMilliseconds).SelectMany(packet => answer.Replace(TcpSegment.Parse(packet))))
            {
                Send(segment);
            }
        }
    }

    private void Send(TcpSegment segment)
    {
        try
        {
            _raw.SendTo(segment.ToPacket(), new IPEndPoint(segment.To.Address, 0));
        }
        catch (SocketException)
        {
            // Another fault has dropped the packet, or has removed its interface. TCP is made for such losses.
        }
    }
}
