using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Netlink;
using Swarm.Networking.Ports;

namespace Swarm.Networking.Tests.Overlay;

/// <summary>Encrypted networks: their packets on the wire, attacks on them, and key rotation.</summary>
public sealed class EncryptedOverlayTests : IAsyncLifetime
{
    private const int Vxlan = 4789,
        Sealed = 4790,
        Port = 8080;
    private const string Words = "plainly-readable-words";

    private Cluster _net = null!;

    public async ValueTask InitializeAsync() => _net = await Cluster.StartAsync(hosts: 2, tables =>
        {
            tables.Encrypt(TableMaker.App);
            tables.Encrypt(TableMaker.Ingress);
        });

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Fact]
    public async Task Traffic_is_encrypted_between_nodes()
    {
        var vip = _net.Tables.AddService(Words, new PortConfig { TargetPort = 80, PublishedPort = Port });
        await _net.RunAsync("h1", "client");
        await _net.RunAsync("h2", Words + "-1", Words);
        _net.Serve("h2", Words + "-1", 80);
        using var tap = new WireTap(_net.Hosts["h2"]);
        Assert.StartsWith(Words, _net.Ask("h1", "client", vip, 80));
        Assert.StartsWith(Words, _net.Ask("h1", "client", _net.Tables.AddressOf(Words + "-1", ipv6: true), 80));
        var frames = tap.Take();
        Assert.True(WireTap.Datagrams(frames, Sealed).Count >= 16); // two connections
        Assert.Empty(WireTap.Datagrams(frames, Vxlan));
        Assert.DoesNotContain(frames, IsReadable);

        // A connection to a published port is unencrypted up to the first node, and encrypted from there.
        using var underlay = new WireTap(_net.Hosts["h2"]);
        Assert.Equal($"{Words}-1 {Cluster.ClientAddress}", Cluster.Ask(_net.Client, "192.0.2.1", Port));
        Assert.DoesNotContain(underlay.Take(), IsReadable);

        static bool IsReadable(byte[] frame) => frame.AsSpan().IndexOf(Encoding.ASCII.GetBytes(Words)) >= 0;
    }

    [Fact]
    public async Task Published_port_reaches_a_local_task_while_the_daemon_is_stopped()
    {
        _net.Tables.AddService("web", new PortConfig { TargetPort = 80, PublishedPort = Port });
        await _net.RunAsync("h1", "web-1", "web");
        _net.Serve("h1", "web-1", 80);
        await _net.RestartAsync("h1", () => Assert.StartsWith("web-1", Cluster.Ask(_net.Client, "192.0.2.1", Port)));
    }

    [Fact]
    public async Task Frames_for_another_node_reach_no_link_while_the_daemon_is_stopped()
    {
        var (a, b) = await PairAsync();
        await _net.RunAsync("h1", "neighbour");
        using var neighbour = _net.Open("h1", "neighbour");
        Assert.Contains(" 0% packet loss", Cluster.Shell(a, $"ping -c1 -W2 {b}"));
        using WireTap beside = new(neighbour),
            underlay = new(_net.Hosts["h1"]);
        await _net.RestartAsync("h1", () =>
        {
            Assert.Contains("100% packet loss", Cluster.Shell(a, $"ping -c1 -W0.2 -p 5a {b}"));
            Assert.DoesNotContain([.. beside.Take(), .. underlay.Take()], frame => frame.AsSpan().IndexOf("ZZZZZZZZ"u8) >= 0);
        });
        a.Dispose();
    }

    [Fact]
    public async Task Mtu_leaves_space_for_encryption()
    {
        var (a, b) = await PairAsync();
        const int carried = 1500 - 20 - 8 - 48 - 50,
            headers = 28;
        Assert.Contains(" 0% packet loss", Cluster.Shell(a, $"ping -c1 -W2 -M do -s {carried - headers} {b}"));
        Assert.Contains(
            "message too long",
            Cluster.Shell(a, $"ping -c1 -W2 -M do -s {carried - headers + 1} {b}"),
            StringComparison.OrdinalIgnoreCase
        );
        a.Dispose();
    }

    [Fact]
    public async Task Key_rotation_loses_no_packets()
    {
        var (a, b) = await PairAsync();

        // Each ping follows the answer to the last one. A fixed rate would fill the queues of a slow machine.
        using var pinging = a.Start(new System.Diagnostics.ProcessStartInfo("ping", ["-n", "-A", b]) { RedirectStandardOutput = true });
        var output = pinging.StandardOutput.ReadToEndAsync();
        for (var turn = 0; turn < 6; turn++)
        {
            // Each node in turn has the new key before the other.
            _net.Tables.Rotate(TableMaker.App);
            await _net.ApplyAsync(turn % 2 == 0 ? "h1" : "h2");
            EmptyQueues();
            await _net.ApplyAsync();
            EmptyQueues();
        }

        Cluster.Shell(a, $"kill -INT {pinging.Id}");
        var answered = System
            .Text.RegularExpressions.Regex.Matches(await output, "bytes from .* icmp_seq=([0-9]+)")
            .Select(match => int.Parse(match.Groups[1].Value))
            .ToList();

        // Any number of the last answers may be on their way, so a loss is a gap.
        Assert.True(answered.Count > 40, $"{answered.Count} answers");
        Assert.Empty(Enumerable.Range(1, answered.Max()).Except(answered));
        Assert.Equal(7, _net.Daemon("h1").Tables[TableMaker.App].Keys!.Current);
        a.Dispose();

        // A datagram that waited in a queue through two rotations would rightly be rejected. Answers show that none still waits.
        void EmptyQueues() => Assert.Contains("answered", Cluster.Shell(a, $"ping -q -c8 -A -w20 {b} && echo answered"));
    }

    [Fact]
    public async Task Node_with_a_wrong_key_cannot_reach_others()
    {
        var (a, b) = await PairAsync();
        Assert.Contains(" 0% packet loss", Cluster.Shell(a, $"ping -c1 -W2 {b}"));
        var right = _net.Tables.Now()[TableMaker.App].Keys;
        _net.Tables.Change(TableMaker.App, table =>
            table with
            {
                Keys = table.Keys! with { All = [.. table.Keys.All.Select(key => TableMaker.Key(key.Number))] },
            }
        );
        await _net.ApplyAsync("h2");
        var before = Heard(a);
        using var other = _net.Open("h2", "b");
        Assert.Contains("100% packet loss", Cluster.Shell(other, $"ping -c3 -i 0.1 -W1 {_net.Tables.AddressOf("a")}"));
        Assert.Equal(before, Heard(a));

        _net.Tables.Change(TableMaker.App, table => table with { Keys = right });
        await _net.ApplyAsync("h2");
        Assert.Contains(" 0% packet loss", Cluster.Shell(other, $"ping -c1 -W2 {_net.Tables.AddressOf("a")}"));
        a.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Unencrypted_frames_are_rejected_by_encrypted_networks(bool isEncrypted)
    {
        await using var other = isEncrypted ? null : await Cluster.StartAsync(hosts: 2);
        var cluster = other ?? _net;
        await cluster.RunAsync("h1", "a");
        using var a = cluster.Open("h1", "a");
        var mac = Cluster.Shell(a, "ip -o link show eth0 | grep -o 'ether [0-9a-f:]*' | cut -d' ' -f2").Trim();
        var before = Heard(a);

        // A stranger can forge the address of a node.
        cluster.Tables.AddNode("h100");
        await cluster.ApplyAsync();
        Cluster.Shell(
            cluster.Client,
            $"ip link add x0 type vxlan id 4097 dstport {Vxlan} remote 192.0.2.1 && ip addr add 10.0.1.77/24 dev x0 && ip "
                + $"link set x0 up && ip neigh add {cluster.Tables.AddressOf("a")} lladdr {mac} dev x0"
        );
        Cluster.Shell(cluster.Client, $"ping -c3 -i 0.1 -W1 {cluster.Tables.AddressOf("a")}");
        Assert.Equal(isEncrypted ? 0 : 3, Heard(a) - before);
    }

    [Fact]
    public async Task Replayed_datagrams_are_rejected()
    {
        var (a, b) = await PairAsync();
        using var tap = new WireTap(_net.Hosts["h1"]);
        using var other = _net.Open("h2", "b");
        Assert.Contains(" 0% packet loss", Cluster.Shell(other, $"ping -c3 -i 0.1 -W2 {_net.Tables.AddressOf("a")}"));
        var recorded = WireTap.Datagrams(tap.Take(), Sealed);
        var before = Heard(a);
        _net.Client.Run(() =>
        {
            using var sender = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            recorded.ForEach(datagram => sender.SendTo(datagram, new IPEndPoint(IPAddress.Parse("192.0.2.1"), Sealed)));
        });
        Assert.Contains(" 0% packet loss", Cluster.Shell(other, $"ping -c1 -W2 {_net.Tables.AddressOf("a")}")); // arrived after the replay
        Assert.Equal(before + 1, Heard(a));
        a.Dispose();
        Assert.NotEmpty(b);
    }

    [Fact]
    public async Task Restarted_daemon_carries_encrypted_traffic_without_a_manager()
    {
        var (a, b) = await PairAsync();
        _net.Tables.Rotate(TableMaker.App);
        await _net.ApplyAsync();
        await _net.RestartAsync("h1");
        Assert.Contains(" 0% packet loss", Cluster.Shell(a, $"ping -c1 -W2 {b}"));
        await _net.RestartAsync("h2");
        Assert.Contains(" 0% packet loss", Cluster.Shell(a, $"ping -c1 -W2 {b}"));
        a.Dispose();
    }

    [Theory]
    [InlineData("nsenter --net={0}/overlay/netns ip link del br-appnetwork12")]
    [InlineData("nsenter --net={0}/overlay/netns ip link del vx-appnetwork12")]
    public async Task Links_and_rules_removed_by_another_program_are_restored(string command)
    {
        var (a, b) = await PairAsync();
        Assert.Equal("", Cluster.Shell(_net.Hosts["h1"], string.Format(null, command, _net.RunFolder("h1"))));
        await Waiting.UntilAsync("it comes to pass", () => Cluster.Shell(a, $"ping -c1 -W1 {b}").Contains(" 0% packet loss"));
        a.Dispose();
    }

    [Fact]
    public async Task Node_is_reached_after_its_address_changed()
    {
        var (a, b) = await PairAsync();
        using (var route = RouteSocket.In(_net.Hosts["h2"]))
        {
            route.DeleteAddress("up0", IPAddress.Parse("192.0.2.2"), 24);
            route.AddAddress("up0", IPAddress.Parse("192.0.2.52"), 24);
        }

        foreach (var network in (string[])[TableMaker.App, TableMaker.Ingress])
        {
            _net.Tables.Change(network, table =>
                table with
                {
                    Peers = table.Peers.SetItem("h2", table.Peers["h2"] with { SealedAddress = "192.0.2.52" }),
                }
            );
        }

        await _net.ApplyAsync();
        Assert.Contains(" 0% packet loss", Cluster.Shell(a, $"ping -c1 -W2 {b}"));
        a.Dispose();
    }

    [Fact]
    public async Task Port_in_use_is_reported_and_nothing_is_sent_unencrypted()
    {
        await using var fresh = await Cluster.StartAsync(hosts: 1);
        using var program = TakePort(fresh.Hosts["h1"]);
        var table = fresh.Tables.Now()[TableMaker.App] with { Keys = _net.Tables.Now()[TableMaker.App].Keys };
        table = table with
        {
            Network = table.Network with { Id = "othernetwork12345678", Vni = 5000 },
            Peers = table.Peers.SetItem("h1", new NetworkPeer { SealedAddress = "192.0.2.1" }),
        };
        var fault = await Assert.ThrowsAsync<NetworkFault>(() =>
            fresh.Daemon("h1").ApplyAsync("h1", fresh.Tables.Now().Add(table.Network.Id, table), default)
        );
        Assert.Contains("another program uses UDP port 4790 of this host, which encrypted networks need", fault.Message);
        Assert.Equal(2, fresh.Daemon("h1").Tables.Count);
    }

    [Fact]
    public async Task Containers_keep_a_network_whose_port_was_taken_while_the_daemon_restarted()
    {
        var (a, remote) = await PairAsync();
        await _net.RunAsync("h1", "neighbour");
        Socket? program = null;
        await _net.RestartAsync("h1", () => program = TakePort(_net.Hosts["h1"]));
        using (program)
        {
            _net.ConditionTime.Advance(ConditionBoard.Delay);
            Assert.Contains(_net.Conditions["h1"].Current, condition => condition.Message.Contains("another program uses UDP port 4790"));
            Assert.Contains(" 0% packet loss", Cluster.Shell(a, $"ping -c1 -W2 {_net.Tables.AddressOf("neighbour")}"));
            Assert.Contains(TableMaker.App, _net.Daemon("h1").Tables.Keys); // tasks are adopted by their tables
            await Assert.ThrowsAsync<NetworkFault>(() => _net.ApplyAsync("h1"));
            Assert.Contains(TableMaker.App, _net.Daemon("h1").Tables.Keys);
            await _net.RestartAsync("h1");
            PortSocket.Release(program!);
        }

        await _net.ApplyAsync();
        Assert.Contains(" 0% packet loss", Cluster.Shell(a, $"ping -c1 -W2 {remote}"));
        Assert.Empty(_net.Conditions["h1"].Current);
        a.Dispose();
    }

    [Fact]
    public async Task Everything_is_removed_with_the_last_network()
    {
        var (a, _) = await PairAsync();
        a.Dispose();
        await _net.Daemon("h1").DetachAsync("a", default);
        await _net.Daemon("h1").ApplyAsync("h1", ImmutableDictionary<string, NetworkTable>.Empty, default);
        Assert.DoesNotContain("4790", Cluster.Shell(_net.Hosts["h1"], "ss -Hlun"));
    }

    /// <summary>
    /// Starts a container on each node. Returns the namespace of the first and the address of the second.
    /// </summary>
    private async Task<(NetworkNamespace A, string B)> PairAsync()
    {
        await _net.RunAsync("h1", "a");
        await _net.RunAsync("h2", "b");
        return (_net.Open("h1", "a"), _net.Tables.AddressOf("b"));
    }

    private static Socket TakePort(NetworkNamespace host) =>
        host.Run(() =>
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            socket.Bind(new IPEndPoint(IPAddress.Any, Sealed));
            return socket;
        });

    /// <summary>Returns the number of echo requests that a container received.</summary>
    private static int Heard(NetworkNamespace container) =>
        int.Parse(Cluster.Shell(container, "grep '^Icmp:' /proc/net/snmp | tail -1 | cut -d' ' -f10"));
}
