using System.Net;
using System.Net.Sockets;
using System.Text;
using Swarm.Networking.Netlink;
using Swarm.Networking.Ports;

namespace Swarm.Networking.Tests.Bridge;

/// <summary>Real connections between containers, the host and another machine.</summary>
public sealed class TrafficTests : IAsyncLifetime
{
    private Topology _net = null!;

    public async ValueTask InitializeAsync() => _net = await Topology.StartAsync();

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Fact]
    public async Task Containers_reach_each_other_by_address()
    {
        await AttachAsync("a");
        var b = await AttachAsync("b");
        _net.Serve("b", 80);
        Assert.Equal("b 172.17.0.2", _net.Ask("a", b.ToString(), 80));
    }

    /// <summary>An open connection can keep a namespace alive. Here the test does.</summary>
    [Fact]
    public async Task Restarted_container_is_reached_while_its_old_namespace_still_exists()
    {
        var first = await AttachAsync("a");
        var b = await AttachAsync("b");
        _net.Serve("b", 80);
        using var lingering = _net.Open("a");
        await _net.Bridge.DetachAsync("a", default);
        Assert.Equal(first, await AttachAsync("a"));
        _net.Serve("a", 80);
        Assert.Equal("", Topology.Ask(lingering, b.ToString(), 80));
        Assert.StartsWith("a ", _net.Ask("b", $"{first}", 80));
    }

    [Fact]
    public async Task Connections_to_other_machines_are_masqueraded()
    {
        await AttachAsync("a");
        _net.Serve(_net.Outside, 7000, "outside");
        Assert.Equal($"outside {Topology.HostAddress}", _net.Ask("a", Topology.OutsideAddress, 7000));
    }

    /// <param name="bridgeFilter">
    /// net.bridge.bridge-nf-call-iptables: whether the firewall sees frames inside a bridge. Hosts differ in this.
    /// </param>
    [Theory]
    [InlineData("0")]
    [InlineData("1")]
    public async Task Published_port_is_reached_from_host_containers_and_other_machines(string bridgeFilter)
    {
        const string setting = "/proc/sys/net/bridge/bridge-nf-call-iptables";
        _net.Host.Run(() =>
        {
            if (File.Exists(setting)) // without br_netfilter, all hosts behave like "0"
            {
                File.WriteAllText(setting, bridgeFilter);
            }
        });
        await AttachAsync("a", new PortMapping("tcp", 80, null, 8080));
        await AttachAsync("b");
        _net.Serve("a", 80);
        Assert.Equal($"a {Topology.OutsideAddress}", Topology.Ask(_net.Outside, Topology.HostAddress, 8080));
        Assert.StartsWith("a ", Topology.Ask(_net.Host, Topology.HostAddress, 8080));
        Assert.StartsWith("a ", Topology.Ask(_net.Host, "127.0.0.1", 8080));
        Assert.StartsWith("a ", _net.Ask("b", Topology.HostAddress, 8080));
        Assert.StartsWith("a ", _net.Ask("a", Topology.HostAddress, 8080));
    }

    [Fact]
    public async Task Port_published_on_localhost_is_reached_only_from_the_host()
    {
        await AttachAsync("a", new PortMapping("tcp", 80, IPAddress.Loopback, 8080));
        await AttachAsync("b");
        _net.Serve("a", 80);
        Assert.StartsWith("a ", Topology.Ask(_net.Host, "127.0.0.1", 8080));
        Assert.Equal("", Topology.Ask(_net.Outside, Topology.HostAddress, 8080));
        Assert.Equal("", _net.Ask("b", Topology.HostAddress, 8080));
    }

    [Fact]
    public async Task Two_containers_publish_the_same_port_on_different_host_addresses()
    {
        await AttachAsync("a", new PortMapping("tcp", 80, IPAddress.Parse(Topology.HostAddress), 8080));
        await AttachAsync("b", new PortMapping("tcp", 80, IPAddress.Parse(Topology.SecondHostAddress), 8080));
        _net.Serve("a", 80);
        _net.Serve("b", 80);
        Assert.StartsWith("a ", Topology.Ask(_net.Outside, Topology.HostAddress, 8080));
        Assert.StartsWith("b ", Topology.Ask(_net.Outside, Topology.SecondHostAddress, 8080));
    }

    [Fact]
    public async Task Other_machines_cannot_route_to_unpublished_ports()
    {
        var a = await AttachAsync("a");
        _net.Serve("a", 80);
        using var route = RouteSocket.In(_net.Outside);
        route.AddRoute(IPNetwork.Parse("172.17.0.0/16"), IPAddress.Parse(Topology.HostAddress), 0);
        Assert.Equal("", Topology.Ask(_net.Outside, a.ToString(), 80));
        Assert.StartsWith("a ", Topology.Ask(_net.Host, a.ToString(), 80));
    }

    [Fact]
    public async Task Container_cannot_reach_the_hosts_loopback()
    {
        await AttachAsync("a");
        _net.Serve(_net.Host, 9999, "private");
        using var ns = _net.Open("a");
        using var route = RouteSocket.In(ns);
        ns.Run(() => File.WriteAllText("/proc/sys/net/ipv4/conf/eth0/route_localnet", "1"));
        route.AddRoute(IPNetwork.Parse("127.0.0.5/32"), IPAddress.Parse("172.17.0.1"), 0);
        Assert.Equal("", Topology.Ask(ns, "127.0.0.5", 9999));
        Assert.StartsWith("private", Topology.Ask(_net.Host, "127.0.0.5", 9999));
    }

    [Fact]
    public async Task Udp_port_is_published()
    {
        await AttachAsync("a", new PortMapping("udp", 53, null, 5353));
        using var ns = _net.Open("a");
        using var server = ns.Run(() => new UdpClient(53));
        using var client = _net.Outside.Run(() => new UdpClient(0, AddressFamily.InterNetwork));
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(10));
        await client.SendAsync("question"u8.ToArray(), new IPEndPoint(IPAddress.Parse(Topology.HostAddress), 5353), deadline.Token);
        var question = await server.ReceiveAsync(deadline.Token);
        await server.SendAsync("answer"u8.ToArray(), question.RemoteEndPoint, deadline.Token);
        var answer = await client.ReceiveAsync(deadline.Token);
        Assert.Equal("answer"u8.ToArray(), answer.Buffer);
        Assert.Equal(Topology.HostAddress, answer.RemoteEndPoint.Address.ToString());
    }

    [Fact]
    public async Task Container_without_a_network_has_only_loopback()
    {
        Assert.Empty((await _net.Bridge.AttachNoneAsync("a", default)).Endpoints);
        using var ns = _net.Open("a");
        _net.Serve(ns, 80, "self");
        Assert.Equal("self 127.0.0.1", Topology.Ask(ns, "127.0.0.1", 80));
        Assert.Equal("", Topology.Ask(ns, Topology.HostAddress, 80));
    }

    [Fact]
    public async Task Port_of_a_detached_container_is_not_answered()
    {
        await AttachAsync("a", new PortMapping("tcp", 80, null, 8080));
        _net.Serve("a", 80);
        await _net.Bridge.DetachAsync("a", default);
        Assert.Equal("", Topology.Ask(_net.Outside, Topology.HostAddress, 8080));
    }

    [Fact]
    public async Task Udp_client_reaches_the_next_container_that_publishes_the_port()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(10));
        using var client = _net.Outside.Run(() => new UdpClient(0, AddressFamily.InterNetwork));
        var port = new IPEndPoint(IPAddress.Parse(Topology.HostAddress), 5353);
        await client.SendAsync("before publishing"u8.ToArray(), port, deadline.Token);
        foreach (var id in (string[])["a", "b"])
        {
            await AttachAsync(id, new PortMapping("udp", 53, null, 5353));
            using var ns = _net.Open(id);
            using var server = ns.Run(() => new UdpClient(53));
            var received = server.ReceiveAsync(deadline.Token).AsTask();
            while (!received.IsCompleted)
            {
                await client.SendAsync(Encoding.ASCII.GetBytes(id), port, deadline.Token);
                await Task.WhenAny(received, Task.Delay(20, deadline.Token)); // pause between two packets of the client
            }

            Assert.Equal(Encoding.ASCII.GetBytes(id), (await received).Buffer);
            await _net.Bridge.DetachAsync(id, default);
        }
    }

    [Fact]
    public async Task Tcp_client_of_a_detached_container_is_reset()
    {
        await AttachAsync("a", new PortMapping("tcp", 80, null, 8080));
        using var ns = _net.Open("a");
        using var listener = ns.Run(() => new TcpListener(IPAddress.Any, 80));
        ns.Run(listener.Start);
        using var client = _net.Outside.Run(() => new TcpClient(AddressFamily.InterNetwork));
        await client.ConnectAsync(IPAddress.Parse(Topology.HostAddress), 8080);
        using var accepted = await listener.AcceptTcpClientAsync();
        await _net.Bridge.DetachAsync("a", default);

        // The test keeps the namespace open, so the server acknowledges data until the connection's flow is deleted.
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(10));
        var error = await Assert.ThrowsAsync<IOException>(async () =>
        {
            while (true)
            {
                await client.GetStream().WriteAsync(new byte[1], deadline.Token);
                await Task.Delay(20, deadline.Token); // pause between two packets of the client
            }
        });
        Assert.Equal(SocketError.ConnectionReset, Assert.IsType<SocketException>(error.InnerException).SocketErrorCode);
    }

    private async Task<IPAddress> AttachAsync(string id, params PortMapping[] ports) =>
        (await _net.Bridge.AttachAsync(id, id, [.. ports], default)).Address!;
}
