using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Networking.Netlink;
using Swarm.Networking.Ports;

namespace Swarm.Networking.Tests.Ports;

/// <summary>Published ports for clients whose connections the kernel cannot translate.</summary>
public sealed class PortProxyTests
{
    private static readonly PortMapping Tcp = new("tcp", 80, null, 8080),
        Udp = new("udp", 53, null, 5353);

    [Fact]
    public async Task IPv6_clients_reach_an_IPv4_only_container()
    {
        await using var net = await Topology.StartAsync();
        using (var host = RouteSocket.In(net.Host))
        using (var outside = RouteSocket.In(net.Outside))
        {
            host.AddAddress("up0", IPAddress.Parse("2001:db8::1"), 64);
            outside.AddAddress("up0", IPAddress.Parse("2001:db8::2"), 64);
        }

        await net.Bridge.AttachAsync("a", "a", [Tcp], default);
        Assert.Equal(
            ["0.0.0.0:8080", "[::]:8080"],
            net.Bridge.Sandboxes["a"].Ports.Select(port => new IPEndPoint(port.HostAddress!, port.HostPort).ToString())
        );
        net.Serve("a", 80);
        Assert.StartsWith("a ", Topology.Ask(net.Host, "[::1]", 8080), StringComparison.Ordinal);
        await Waiting.UntilAsync("answered from outside, after duplicate address detection", () =>
            Topology.Ask(net.Outside, "[2001:db8::1]", 8080).StartsWith("a ", StringComparison.Ordinal)
        );

        await net.RestartAsync();
        Assert.StartsWith("a ", Topology.Ask(net.Host, "[::1]", 8080), StringComparison.Ordinal);
        await net.Bridge.DetachAsync("a", default);
        Assert.Equal("", Topology.Ask(net.Host, "[::1]", 8080));
    }

    [Fact]
    public async Task Half_closed_connection_receives_the_whole_answer()
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.AttachAsync("a", "a", [Tcp], default);
        using var inside = net.Open("a");
        using var server = inside.Run(() => Bound(SocketType.Stream, IPAddress.Any, 80));
        server.Listen();
        using var client = net.Host.Run(() => new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp));
        await client.ConnectAsync(IPAddress.IPv6Loopback, 8080);
        var sent = new byte[1 << 20];
        new Random(1).NextBytes(sent);
        var echo = Task.Run(async () =>
        {
            using var connection = await server.AcceptAsync();
            await using var stream = new NetworkStream(connection);
            using var all = new MemoryStream();
            await stream.CopyToAsync(all);
            await stream.WriteAsync(all.ToArray());
        });

        await using (var stream = new NetworkStream(client))
        using (var received = new MemoryStream())
        {
            await stream.WriteAsync(sent);
            client.Shutdown(SocketShutdown.Send);
            await stream.CopyToAsync(received);
            Assert.Equal(sent, received.ToArray());
        }

        await echo;
    }

    [Fact]
    public async Task Client_is_reset_if_the_container_does_not_listen()
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.AttachAsync("a", "a", [Tcp], default);
        using var client = net.Host.Run(() => new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp));
        await client.ConnectAsync(IPAddress.IPv6Loopback, 8080);
        var error = await Assert.ThrowsAsync<SocketException>(async () => await client.ReceiveAsync(new byte[1]));
        Assert.Equal(SocketError.ConnectionReset, error.SocketErrorCode);
    }

    [Fact]
    public async Task Client_that_connects_before_the_container_listens_is_served()
    {
        await using var net = await Topology.StartAsync();
        using var server = net.Host.Run(() => Bound(SocketType.Stream, IPAddress.Loopback, 80));
        using var listener = net.Host.Run(() => Bound(SocketType.Stream, IPAddress.IPv6Loopback, 8080));
        listener.Listen();
        var time = new FakeTimeProvider();
        using var proxy = PortProxy.Start("tcp", listener, net.Host, time, NullLogger.Instance)!;
        proxy.Target = (IPEndPoint)server.LocalEndPoint!;
        using var client = net.Host.Run(() => new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp));
        await client.ConnectAsync(listener.LocalEndPoint!);
        server.Listen();
        await AssertServedAsync(server, time, TimeSpan.FromMilliseconds(20));
    }

    [Fact]
    public async Task Answers_reach_the_client_that_asked()
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.AttachAsync("a", "a", [Udp], default);
        using var inside = net.Open("a");
        using var server = inside.Run(() => Bound(SocketType.Dgram, IPAddress.Any, 53));
        using var one = net.Host.Run(() => Bound(SocketType.Dgram, IPAddress.IPv6Loopback, 0));
        using var two = net.Host.Run(() => Bound(SocketType.Dgram, IPAddress.IPv6Loopback, 0));
        var port = new IPEndPoint(IPAddress.IPv6Loopback, 5353);
        var clients = new Dictionary<string, EndPoint>();
        foreach (var (client, name) in new[] { (one, "one"), (two, "two") })
        {
            await client.SendToAsync(Encoding.UTF8.GetBytes(name), port);
            var (text, from) = await ReceiveAsync(server);
            clients[text] = from;
        }

        foreach (var (client, name) in new[] { (two, "two"), (one, "one") })
        {
            await server.SendToAsync(Encoding.UTF8.GetBytes($"to {name}"), clients[name]);
            Assert.Equal(($"to {name}", port), await ReceiveAsync(client));
        }
    }

    [Fact]
    public async Task Proxy_serves_all_clients_without_firewall_rules()
    {
        await using var net = await Topology.StartAsync(options => options with { ManagesFirewall = false });
        await net.Bridge.AttachAsync("a", "a", [Tcp, Udp], default);
        net.Serve("a", 80);
        Assert.StartsWith("a ", Topology.Ask(net.Outside, Topology.HostAddress, 8080), StringComparison.Ordinal);
        using var inside = net.Open("a");
        using var server = inside.Run(() => Bound(SocketType.Dgram, IPAddress.Any, 53));
        using var client = net.Host.Run(() => Bound(SocketType.Dgram, IPAddress.Loopback, 0));
        var port = new IPEndPoint(IPAddress.Loopback, 5353);
        await client.SendToAsync("question"u8.ToArray(), port);
        await server.SendToAsync("answer"u8.ToArray(), (await ReceiveAsync(server)).From);
        Assert.Equal(("answer", port), await ReceiveAsync(client));
    }

    [Fact]
    public async Task Datagrams_are_answered_from_the_address_they_were_sent_to()
    {
        await using var net = await Topology.StartAsync();
        IPAddress[] addresses = [IPAddress.Parse("fd00::1"), IPAddress.Parse("fd00::2")];
        using (var host = RouteSocket.In(net.Host))
        {
            foreach (var address in addresses)
            {
                host.AddAddress("lo", address, 128);
            }
        }

        await net.Bridge.AttachAsync("a", "a", [Udp], default);
        using var inside = net.Open("a");
        using var server = inside.Run(() => Bound(SocketType.Dgram, IPAddress.Any, 53));
        using var client = net.Host.Run(() => Bound(SocketType.Dgram, IPAddress.IPv6Loopback, 0));
        foreach (var port in addresses.Select(address => new IPEndPoint(address, 5353)))
        {
            await client.SendToAsync(Encoding.UTF8.GetBytes("question"), port);
            await server.SendToAsync(Encoding.UTF8.GetBytes("answer"), (await ReceiveAsync(server)).From);
            Assert.Equal(("answer", port), await ReceiveAsync(client));
        }
    }

    [Fact]
    public async Task Proxy_recovers_after_a_failed_accept()
    {
        await using var net = await Topology.StartAsync();
        using var server = net.Host.Run(() => Bound(SocketType.Stream, IPAddress.Loopback, 80));
        using var listener = net.Host.Run(() => Bound(SocketType.Stream, IPAddress.IPv6Loopback, 8080));
        server.Listen();
        listener.Listen();
        listener.Shutdown(SocketShutdown.Both); // accept fails until it listens again
        var time = new FakeTimeProvider();
        using var proxy = PortProxy.Start("tcp", listener, net.Host, time, NullLogger.Instance)!;
        proxy.Target = (IPEndPoint)server.LocalEndPoint!;
        listener.Listen();
        using var client = net.Host.Run(() => new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp));
        await client.ConnectAsync(listener.LocalEndPoint!);
        await AssertServedAsync(server, time, TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task IPv4_only_container_is_published_only_for_IPv4_without_the_proxy()
    {
        await using var net = await Topology.StartAsync(options => options with { HasPortProxy = false });
        await net.Bridge.AttachAsync("a", "a", [Tcp, new PortMapping("tcp", 81, IPAddress.IPv6Loopback, 8081)], default);
        Assert.Equal([IPAddress.Any], net.Bridge.Sandboxes["a"].Ports.Select(port => port.HostAddress));
    }

    private static async Task AssertServedAsync(Socket server, FakeTimeProvider time, TimeSpan step)
    {
        var served = server.AcceptAsync();
        await Waiting.UntilAsync("the proxy has connected", () =>
        {
            time.Advance(step);
            return served.IsCompleted;
        });
        (await served).Dispose();
    }

    private static Socket Bound(SocketType type, IPAddress address, int port)
    {
        var socket = new Socket(address.AddressFamily, type, type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp);
        socket.Bind(new IPEndPoint(address, port));
        return socket;
    }

    private static async Task<(string Text, EndPoint From)> ReceiveAsync(Socket socket)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        var buffer = new byte[64];
        var datagram = await socket.ReceiveFromAsync(
            buffer,
            new IPEndPoint(socket.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any, 0),
            limit.Token
        );
        return (Encoding.UTF8.GetString(buffer, 0, datagram.ReceivedBytes), datagram.RemoteEndPoint);
    }
}
