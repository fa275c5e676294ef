using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Swarm.Linux;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Tests.Overlay;

/// <summary>Large transfers over an encrypted network, with and without the kernel's offloads, and over bad links.</summary>
public sealed class EncryptedTransferTests : IAsyncLifetime
{
    private const int Bytes = 4 << 20,
        Segments = Bytes / 1400,
        SealedPort = 4790;
    private const string Tap = "vx-appnetwork12";

    private Cluster _net = null!;

    public async ValueTask InitializeAsync()
    {
        _net = await Cluster.StartAsync(hosts: 2, tables => tables.Encrypt(TableMaker.App));
        await _net.RunAsync("h1", "a");
        await _net.RunAsync("h2", "b");
    }

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stream_travels_in_batches(bool ipv6)
    {
        await TransferAsync(ipv6);
        Assert.InRange(Packets("h1", Tap, "TX"), 1, Segments / 3);
        var sendCalls = Cluster.Shell(_net.Hosts["h1"], "grep '^Udp:' /proc/net/snmp | tail -1 | cut -d' ' -f5");
        Assert.InRange(int.Parse(sendCalls, CultureInfo.InvariantCulture), 1, Segments / 3);
        Assert.InRange(Packets("h2", Tap, "RX"), 1, Segments / 3);
    }

    [Fact]
    public async Task Segments_that_the_kernel_has_split_are_joined()
    {
        using var overlays = Overlays("h1");
        Assert.Equal("", Cluster.Shell(overlays, $"ip link set {Tap} gso_max_segs 1"));
        await TransferAsync(ipv6: false);
        Assert.InRange(Packets("h1", Tap, "TX"), Segments, int.MaxValue);
        Assert.InRange(Packets("h2", Tap, "RX"), 1, Segments);
    }

    [Fact]
    public async Task Batch_that_the_kernel_refuses_is_sent_as_single_datagrams()
    {
        Assert.Equal("", Cluster.Shell(_net.Hosts["h1"], "ip route add 192.0.2.2 dev up0 mtu 1300"));
        await TransferAsync(ipv6: false);
        Assert.InRange(Packets("h1", "up0", "TX"), 2 * Segments, int.MaxValue);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Container_learns_the_smaller_mtu_when_the_nodes_change_to_IPv6(bool ipv6)
    {
        foreach (var number in (int[])[1, 2])
        {
            _net.Tables.Change(TableMaker.App, table =>
                table with
                {
                    Peers = table.Peers.SetItem($"h{number}", table.Peers[$"h{number}"] with { SealedAddress = $"2001:db8::{number}" }),
                }
            );
        }

        await _net.ApplyAsync();
        Assert.Equal("", Cluster.Shell(_net.Hosts["h1"], "ip route add blackhole 192.0.2.2"));
        using var a = _net.Open("h1", "a");
        using var b = _net.Open("h2", "b");
        Assert.Contains("mtu 1334", Cluster.Shell(a, "ip link show eth0"));

        // A container that has set its own MTU gets an ICMP error for its first large packet.
        Assert.Equal("", Cluster.Shell(a, "ip link set eth0 mtu 1374") + Cluster.Shell(b, "ip link set eth0 mtu 1374"));
        await TransferAsync(ipv6);
        Assert.Contains("mtu 1334", Cluster.Shell(a, $"ip route get {_net.Tables.AddressOf("b", ipv6)}"));
    }

    [Fact]
    public async Task Stream_is_intact_over_a_link_that_loses_repeats_reorders_and_damages()
    {
        using var relay = _net.Client.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
        relay.Bind(new IPEndPoint(IPAddress.Any, SealedPort));
        var detour = $"chain out {{ type nat hook output priority -100; udp dport {SealedPort} dnat to {Cluster.ClientAddress}; }};";
        Assert.Equal("", Cluster.Shell(_net.Hosts["h1"], $"nft 'table ip detour {{ {detour} }}'"));
        using var end = new CancellationTokenSource();
        var relaying = RelayBadlyAsync(relay, end.Token);
        await TransferAsync(ipv6: false);
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => relaying);
        Assert.InRange(Packets("h2", "up0", "RX"), Segments, int.MaxValue);
    }

    [Fact]
    public async Task Links_of_release_1_2_are_replaced()
    {
        var older = Path.Combine(_net.RunFolder("h1"), "overlay", "sealed");
        using var overlays = Overlays("h1");
        using var route = RouteSocket.In(overlays);
        var alias = route.FindLink(Tap)!.Alias!;
        await _net.RestartAsync("h1", () =>
        {
            using var space = NetworkNamespace.Create(older);
            using var inside = RouteSocket.In(space);
            route.TryDeleteLink(Tap);
            inside.AddVxlan(new VxlanLink(Tap, 4097, null, 4789, 1374), overlays);
            route.SetMaster(Tap, "br-appnetwork12");
            route.SetAlias(Tap, alias);
        });
        await TransferAsync(ipv6: false);
        Assert.False(File.Exists(older));
    }

    private static async Task RelayBadlyAsync(Socket relay, CancellationToken cancellation)
    {
        var (random, buffer, held) = (new Random(1), new byte[2048], Array.Empty<byte>());
        while (true)
        {
            var datagram = buffer[..await relay.ReceiveAsync(buffer, cancellation)];
            var fate = random.Next(100);
            datagram[random.Next(datagram.Length)] ^= (byte)(fate == 0 ? 1 : 0);
            byte[][] sent = fate switch
            {
                1 => [],
                2 => [datagram, datagram],
                3 or 4 => [held],
                _ => [datagram],
            };
            held = fate is 3 or 4 ? datagram : held;
            Array.ForEach(sent, one => relay.SendTo(one, new IPEndPoint(IPAddress.Parse("192.0.2.2"), SealedPort)));
        }
    }

    private NetworkNamespace Overlays(string host) => NetworkNamespace.Open(Path.Combine(_net.RunFolder(host), "overlay", "netns"));

    private int Packets(string host, string link, string direction)
    {
        using var overlays = Overlays(host);
        var text = Cluster.Shell(
            link == Tap ? overlays : _net.Hosts[host],
            $"ip -s link show {link} | awk 'found {{ print $2; exit }} /{direction}:/ {{ found = 1 }}'"
        );
        return int.Parse(text, CultureInfo.InvariantCulture);
    }

    private async Task TransferAsync(bool ipv6)
    {
        var (sent, received) = (new byte[Bytes], new byte[Bytes]);
        new Random(1).NextBytes(sent);
        var address = IPAddress.Parse(_net.Tables.AddressOf("b", ipv6));
        using var listener = Open("h2", "b");
        using var client = Open("h1", "a");
        listener.Bind(new IPEndPoint(address, 0));
        listener.Listen();

        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await client.ConnectAsync(listener.LocalEndPoint!, limit.Token);
        await using var output = new NetworkStream(client);
        await using var input = new NetworkStream(await listener.AcceptAsync(limit.Token), ownsSocket: true);
        await Task.WhenAll(output.WriteAsync(sent, limit.Token).AsTask(), input.ReadExactlyAsync(received, limit.Token).AsTask());
        Assert.Equal(Bytes, sent.AsSpan().CommonPrefixLength(received));

        Socket Open(string host, string container)
        {
            using var space = _net.Open(host, container);
            return space.Run(() => new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp));
        }
    }
}
