using System.Net;
using System.Net.Sockets;
using Swarm.Model;
using Swarm.Networking.Overlay;

namespace Swarm.Networking.Tests.Overlay;

/// <summary>What a task can reach, and be reached at, on the ingress network.</summary>
public sealed class IngressFilterTests : IAsyncLifetime
{
    private const int Published = 8080,
        Admin = 9000;

    private Cluster _net = null!;

    public async ValueTask InitializeAsync()
    {
        _net = await Cluster.StartAsync(hosts: 2, tables => tables.WidenIngress());
        _net.Tables.AddService("shop", new PortConfig { TargetPort = 80, PublishedPort = Published });
        _net.Tables.AddService("blog", new PortConfig { TargetPort = 80, PublishedPort = Published + 1 });
        await _net.RunAsync("h1", "shop", "shop");
        _net.Serve("h1", "shop", 80);
        _net.Serve("h1", "shop", Admin);
    }

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Theory]
    [InlineData("h1")]
    [InlineData("h2")]
    public async Task Task_reaches_no_port_of_another_even_without_its_own_rules(string host)
    {
        await _net.RunAsync(host, "blog", "blog");
        using var blog = _net.Open(host, "blog");
        Assert.StartsWith("shop", Cluster.Ask(_net.Client, "192.0.2.2", Published));
        foreach (var site in ShopAddresses().Select(address => new IPEndPoint(IPAddress.Parse(address), 80)))
        {
            Assert.Contains("Connection refused", Cluster.Shell(blog, $"socat /dev/null TCP:{site}"));
        }

        Assert.Equal("", Cluster.Shell(blog, "nft delete table inet swarm_ingress_filter"));
        var answers = ShopAddresses()
            .SelectMany(address => new[] { 80, Admin }.Select(port => Task.Run(() => Cluster.Ask(blog, address, port))));
        Assert.All(await Task.WhenAll(answers), answer => Assert.Equal("", answer));
    }

    [Fact]
    public async Task Node_reaches_only_the_open_ports_and_all_if_an_earlier_manager_names_none()
    {
        Assert.Equal((true, false), (await NodeReachesAsync(80), await NodeReachesAsync(Admin)));

        _net.Tables.ChangeService("shop", service => service with { OpenPorts = [new PortConfig { TargetPort = Admin }] });
        await _net.ApplyAsync();
        Assert.Equal((false, true), (await NodeReachesAsync(80), await NodeReachesAsync(Admin)));

        _net.Tables.ChangeService("shop", service => service with { OpenPorts = [] });
        await _net.ApplyAsync();
        await _net.RestartAsync("h1");
        await _net.ApplyAsync();
        Assert.True(await NodeReachesAsync(80));
    }

    private IEnumerable<string> ShopAddresses() =>
        _net
            .Tables.EndpointsOf("shop")
            .Single(endpoint => endpoint.NetworkId == TableMaker.Ingress)
            .Addresses.Select(address => $"{address}");

    /// <summary>Connects as the proxy of the other node does.</summary>
    private async Task<bool> NodeReachesAsync(int port)
    {
        using var socket = _net.Hosts["h2"].Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        new IngressSockets("swarm0").Bind(socket);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        return await Record.ExceptionAsync(async () =>
            await socket.ConnectAsync(IPAddress.Parse(ShopAddresses().First()), port, timeout.Token)
        )
            is null;
    }
}
