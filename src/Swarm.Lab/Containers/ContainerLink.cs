using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Swarm.Lab.Network;
using Swarm.Linux;
using Swarm.Networking.Netlink;

namespace Swarm.Lab.Containers;

/// <summary>
/// Degrades the packets that one container sends, until it is disposed. Routes in the container's namespace lead them to a
/// TUN interface. A thread of this process holds them in a <see cref="DelayLine"/> and returns them to the container, which
/// forwards them. If this process ends, the interface disappears, and the packets take their ordinary way.
/// Several links of a container add up: a packet that returns from one passes those with a higher position.
/// </summary>
public sealed class ContainerLink : IDisposable
{
    private const int MaxLinks = 8;

    /// <summary>Number of the first routing table and priority of its rules. They precede the engine's rules for published ports.</summary>
    private const int FirstTable = 800;

    /// <summary>Time for which the mark of a connection is remembered after its last packet is due.</summary>
    private static readonly TimeSpan MarkTime = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Ethernet header for the <see cref="DelayLine"/>, from host 1 to host 0. An IP packet has none.
    /// </summary>
    private static readonly byte[] Header = [2, AddressPlan.RelayedMark, 0, 0, 0, 0, 2, AddressPlan.OwnMark, 0, 0, 0, 1, 8, 0];

    private static readonly IPNetwork Everything = new(IPAddress.Any, 0);

    private readonly NetworkNamespace _space;
    private readonly Thread _carrier;
    private readonly int _position;

    private ContainerLink(NetworkNamespace space, TunDevice device, int position, LinkQuality quality, TimeProvider time)
    {
        (_space, _position) = (space, position);
        _carrier = new Thread(() =>
        {
            using (device)
            {
                PacketRelay.Carry(device.Descriptor, new DelayLine((_, _) => quality, new Random(position + 1)), time, Header);
            }
        })
        {
            IsBackground = true,
            Name = "container link",
        };
        _carrier.Start();
    }

    private string Name => NameAt(_position);

    private string Table => $"{FirstTable + _position}";

    /// <summary>The interfaces from which packets come here: the container's own, and the links before this one.</summary>
    private IEnumerable<string> Sources => Enumerable.Range(0, _position).Select(NameAt).Prepend("lo");

    /// <exception cref="MissingSupportException">This machine has no TUN interfaces.</exception>
    public static void RequireSupport()
    {
        if (TunDevice.Problem is { } problem)
        {
            throw new MissingSupportException($"this machine cannot slow containers down: {problem}");
        }
    }

    /// <param name="pid">A process of the container.</param>
    /// <param name="to">Addresses to which the affected packets go. <c>null</c> for all.</param>
    /// <exception cref="IOException">The container has ended, or the kernel refuses.</exception>
    public static ContainerLink Open(int pid, LinkQuality quality, IReadOnlyList<IPAddress>? to, TimeProvider time)
    {
        var space = ContainerFirewall.NamespaceOf(pid);
        try
        {
            var (device, position) = space.Run(OpenFirstFree);
            var link = new ContainerLink(space, device, position, quality, time);
            try
            {
                link.Route(to, quality);
                return link;
            }
            catch
            {
                link.Dispose();
                throw;
            }
        }
        catch
        {
            space.Dispose();
            throw;
        }
    }

    /// <summary>Returns the number of packets that have taken the link.</summary>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public long CountPackets() => RuleListing.Of(_space, "ip " + Name).Packets;

    /// <summary>Restores the container's own routes. Packets that are held are lost.</summary>
    public void Dispose()
    {
        if (_space.Handle.IsClosed)
        {
            return;
        }

        // The interface goes last, because another link can then take its position.
        foreach (var source in Sources)
        {
            // The rule is missing if it was never added.
            _ = new ProgramCall("ip", "rule", "del", "priority", Table, "iif", source) { Start = _space.Start }.Run();
        }

        _ = new ProgramCall("nft", "delete", "table", "ip", Name) { Start = _space.Start }.Run();
        using (var route = RouteSocket.In(_space))
        {
            route.TryDeleteLink(Name); // ends the thread
        }

        _carrier.Join();
        _space.Dispose();
    }

    private static string NameAt(int position) => $"chaos{position}";

    private static (TunDevice Device, int Position) OpenFirstFree()
    {
        for (var position = 0; position < MaxLinks; position++)
        {
            try
            {
                return (TunDevice.Open(NameAt(position)), position);
            }
            catch (IOException e) when (e.HResult == LinuxError.Busy)
            {
                // Another link has this position.
            }
        }

        throw new IOException($"a container's packets can have at most {MaxLinks} faults at once");
    }

    private void Route(IReadOnlyList<IPAddress>? to, LinkQuality quality)
    {
        // Packets return with the container's own address as their source, which the kernel refuses by default.
        _space.Run(() =>
        {
            foreach (var (setting, value) in new[] { ("accept_local", "1"), ("rp_filter", "0"), ("forwarding", "1") })
            {
                File.WriteAllText($"/proc/sys/net/ipv4/conf/{Name}/{setting}", value);
            }

            File.WriteAllText("/proc/sys/net/ipv4/conf/all/rp_filter", "0");
        });

        // Tracking would take the returned packets for connections of their own.
        // An answer to a published port finds its node by a mark, which the interface loses. It is noted after all translations.
        const string connection = "ip daddr . th dport . th sport";
        var transmission = quality.Rate > 0 ? DelayLine.MaxFrame * 8.0 / quality.Rate : 0;
        var seconds = (int)Math.Ceiling((quality.Delay + quality.Jitter + MarkTime).TotalSeconds + transmission);
        var rules = $$"""
            table ip {{Name}} {
                map marks { type ipv4_addr . inet_service . inet_service : mark; flags dynamic, timeout; timeout {{seconds}}s; }
                chain post {
                    type filter hook postrouting priority 200;
                    oifname {{Name}} counter meta mark != 0 update @marks { {{connection}} : meta mark }
                }
                chain pre {
                    type filter hook prerouting priority -300;
                    iifname {{Name}} notrack meta mark set {{connection}} map @marks
                }
            }
            """;
        var call = new ProgramCall("nft", rules) { Start = _space.Start };
        if (call.Run().Failure is { } error)
        {
            throw new IOException($"nft cannot change the container's network: {error}");
        }

        using var socket = RouteSocket.In(_space);
        RunBatch([
            string.Create(CultureInfo.InvariantCulture, $"link set dev {Name} mtu {DelayLine.MaxFrame - Header.Length} up"),
            .. Detours(socket.Routes(), socket.Addresses(), to)
                .Select(d => $"route replace {d.Destination} dev {Name} src {d.Source} table {Table}"),
            .. Sources.Select(source => $"rule add priority {Table} iif {source} lookup {Table}"),
        ]);
    }

    /// <summary>
    /// Returns the destinations that lead to the interface, and the source address that a new connection to each one has
    /// without it.
    /// </summary>
    internal static IEnumerable<(IPNetwork Destination, IPAddress Source)> Detours(
        IEnumerable<Route> routes,
        IEnumerable<LinkAddress> addresses,
        IReadOnlyList<IPAddress>? to
    )
    {
        var sources = addresses
            .Where(a => a.Address.AddressFamily == AddressFamily.InterNetwork)
            .DistinctBy(a => a.LinkIndex)
            .ToDictionary(a => a.LinkIndex, a => a.Address);
        var known = routes
            .Select(r => (Destination: r.Destination ?? Everything, r.OutputLinkIndex))
            .Where(r => r.Destination.BaseAddress.AddressFamily == AddressFamily.InterNetwork && sources.ContainsKey(r.OutputLinkIndex))
            .Select(r => (r.Destination, Source: sources[r.OutputLinkIndex]))
            .OrderByDescending(r => r.Destination.PrefixLength)
            .ToList();
        return to is null
            ? known
            : to.Select(address => (new IPNetwork(address, 32), known.FirstOrDefault(r => r.Destination.Contains(address)).Source))
                .Where(r => r.Source is not null);
    }

    /// <summary>Runs commands of ip(8) in one process.</summary>
    private void RunBatch(IEnumerable<string> commands)
    {
        var call = new ProgramCall("ip", "-batch", "-") { Input = string.Join('\n', commands) + "\n", Start = _space.Start };
        if (call.Run().Failure is { } error)
        {
            throw new IOException($"ip cannot change the container's network: {error}");
        }
    }
}
