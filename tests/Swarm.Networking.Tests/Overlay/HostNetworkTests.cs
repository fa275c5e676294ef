using System.Net;
using System.Net.Sockets;
using Swarm.Model;

namespace Swarm.Networking.Tests.Overlay;

/// <summary>Published ports on hosts and paths that are not ideal.</summary>
public sealed class HostNetworkTests : IAsyncLifetime
{
    private const int Port = 8080;

    private Cluster _net = null!;

    public async ValueTask InitializeAsync() => _net = await Cluster.StartAsync(hosts: 2);

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Fact]
    public async Task Routing_rule_is_one_that_networkd_spares_and_returns_if_it_is_deleted()
    {
        await PublishAsync();
        var host = _net.Hosts["h1"];
        Assert.Contains("proto kernel", Rules());
        Assert.Equal("", Cluster.Shell(host, "ip rule del pref 900"));
        await Waiting.UntilAsync("the rule is restored", () => Rules().Length > 0);
        Assert.StartsWith("web", Cluster.Ask(_net.Client, "192.0.2.1", Port));

        string Rules() => Cluster.Shell(host, "ip -d rule show pref 900");
    }

    [Theory]
    [InlineData("ip route flush table $(ip rule | grep fwmark | cut -d' ' -f6)")]
    [InlineData("ip link set $(ip -o link | grep -o 'si[0-9a-f]\\{12\\}') down")]
    public async Task Routes_of_published_ports_return_if_they_are_removed(string removal)
    {
        await PublishAsync();
        Assert.Equal("", Cluster.Shell(_net.Hosts["h1"], removal));
        await Waiting.UntilAsync("the port answers", () =>
            Cluster.Ask(_net.Client, "192.0.2.1", Port).StartsWith("web", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Routing_rule_moves_in_front_of_those_of_a_full_tunnel_and_back()
    {
        await PublishAsync();
        var host = _net.Hosts["h1"];
        const string tunnel = "ip route add blackhole default table 51820 && ip rule add pref 899 not fwmark 51820 table 51820";
        Assert.Equal("", Cluster.Shell(host, tunnel + " && ip rule add pref 898 table main suppress_prefixlength 0"));
        await Waiting.UntilAsync("the rule is the first", () => Cluster.Shell(host, "ip rule show pref 897").Length > 0);
        Assert.StartsWith("web", Cluster.Ask(_net.Client, "192.0.2.1", Port));

        Assert.Equal("", Cluster.Shell(host, "ip rule del pref 898 table main && ip rule del pref 899 table 51820"));
        await Waiting.UntilAsync("the rule is back", () => Cluster.Shell(host, "ip rule | grep fwmark | cut -d: -f1") == "900\n");
    }

    [Fact]
    public async Task Node_does_not_take_the_address_of_a_machine_on_its_own_network()
    {
        await PublishAsync();
        var host = _net.Hosts["h1"];
        var own = Cluster.Shell(host, "ip -o -4 address | grep ' si' | grep -o '[0-9.]*/32'").Trim()[..^3];
        Assert.Equal("", Cluster.Shell(host, $"ip route add {own} via {Cluster.ClientAddress}"));
        Assert.Contains($"via {Cluster.ClientAddress} dev up0", Cluster.Shell(host, $"ip route get {own}"));
        Assert.StartsWith("web", Cluster.Ask(host, "127.0.0.1", Port));
    }

    [Fact]
    public async Task Published_port_passes_iptables_that_drop_forwarded_packets_also_after_their_reload()
    {
        Requires.Programs("iptables-nft");
        var host = _net.Hosts["h1"];
        const string rules = "*filter\\n:FORWARD DROP\\n:DOCKER-USER -\\n-A FORWARD -j DOCKER-USER\\n-A FORWARD -j REJECT\\nCOMMIT\\n";
        await PublishAsync();
        for (var reload = 0; reload < 2; reload++)
        {
            Assert.Equal("", Cluster.Shell(host, $"printf '{rules}' | iptables-nft-restore"));
            await Waiting.UntilAsync("the chain is written", () => Forward().Contains("SWARM-"));
            Assert.Matches(@"-j DOCKER-USER\n-A FORWARD -j SWARM-\S+\n-A FORWARD -j REJECT", Forward());
            Assert.StartsWith("web", Cluster.Ask(_net.Client, "192.0.2.1", Port));
        }

        string Forward() => Cluster.Shell(host, "iptables-nft -S FORWARD");
    }

    [Fact]
    public async Task Large_answer_reaches_a_client_behind_a_narrow_link()
    {
        await PublishAsync();

        // Answers to this address of h2 take a detour through a router whose next link has 1,300 bytes.
        const string far = "198.18.0.2";
        Assert.Equal("", Cluster.Shell(_net.Hosts["h2"], $"ip address add {far}/32 dev up0"));
        Assert.Equal("", Cluster.Shell(_net.Hosts["h1"], $"ip route add {far} via {Cluster.ClientAddress}"));
        Assert.Equal("", Cluster.Shell(_net.Client, $"ip route add {far} via 192.0.2.2 mtu lock 1300"));
        _net.Client.Run(() => Sysctl.Set("net/ipv4/ip_forward", "1"));

        var echo = $"head -c 100000 /dev/zero | timeout 20 socat -t20 - TCP:192.0.2.1:{Port},bind={far} | tr -cd '\\0' | wc -c";
        Assert.Equal("100000\n", Cluster.Shell(_net.Hosts["h2"], echo));
    }

    [Fact]
    public async Task Sender_that_began_before_its_service_is_served_and_so_is_one_on_a_node()
    {
        using var sender = _net.Client.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
        var node = new IPEndPoint(IPAddress.Parse("192.0.2.1"), Port);
        sender.SendTo("early\n"u8, node);
        _net.Tables.AddService(
            "log",
            new PortConfig
            {
                Protocol = PortProtocol.Udp,
                TargetPort = 514,
                PublishedPort = Port,
            }
        );
        await _net.RunAsync("h2", "log", "log", serves: false);
        _net.ServeDatagrams("h2", "log", 514);
        _net.Tables.SetServing("log", serves: true);
        await _net.ApplyAsync();
        await Waiting.UntilAsync("the sender gets an answer", () => sender.SendTo("again\n"u8, node) > 0 && sender.Available > 0);
        Assert.StartsWith("log", Cluster.AskByDatagram(_net.Hosts["h1"], "127.0.0.1", Port));
    }

    [Fact]
    public async Task IPv6_network_on_a_narrow_link_holds_up_neither_other_networks_nor_the_daemon()
    {
        Assert.Equal("", Cluster.Shell(_net.Hosts["h1"], "ip link set up0 mtu 1280"));
        await _net.RestartAsync("h1");
        _net.Tables.AddService("web", new PortConfig { TargetPort = 80, PublishedPort = Port });
        _net.Tables.AddTask("h2", "web", "web", serves: true);
        await _net.ApplyAsync("h2");
        await _net.AttachAsync("h2", "web");
        _net.Serve("h2", "web", 80);

        var fault = await Assert.ThrowsAsync<NetworkFault>(() => _net.ApplyAsync("h1"));
        Assert.Equal(NetworkFaultKind.Unsupported, fault.Kind);
        Assert.Contains("IPv6 needs an MTU of 1280, and this network has 1230 here", fault.Message);
        Assert.StartsWith("web", Cluster.Ask(_net.Client, "192.0.2.1", Port));
    }

    [Fact]
    public async Task Half_closed_connection_is_translated_for_an_hour()
    {
        Requires.Programs("conntrack");
        _net.Tables.AddService("slow", new PortConfig { TargetPort = 80, PublishedPort = Port });
        await _net.RunAsync("h2", "slow", "slow");
        using var task = _net.Open("h2", "slow");
        using var server = task.Run(() => new TcpListener(IPAddress.Any, 80));
        server.Start();
        using var client = _net.Client.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        await client.ConnectAsync(IPAddress.Parse("192.0.2.1"), Port);
        client.Shutdown(SocketShutdown.Send);
        foreach (var translator in new[] { _net.Hosts["h1"], task })
        {
            await Waiting.UntilAsync("the connection is half-closed", () =>
                Cluster.Shell(translator, "conntrack -L").Contains("CLOSE_WAIT")
            );
            Assert.Matches(@" 3\d{3} CLOSE_WAIT", Cluster.Shell(translator, "conntrack -L"));
        }
    }

    [Fact]
    public async Task Overlay_with_the_subnet_of_the_gateway_bridge_reaches_its_members_and_other_machines()
    {
        await _net.Daemon("h1").CreateAsync(Ask.For("docker_gwbridge").With("10.0.1.0/24"), default);
        await PublishAsync();
        await _net.RunAsync("h2", "peer");
        _net.Serve("h2", "peer", 80);
        await _net.RestartAsync("h1");
        await _net.AttachAsync("h1", "web");

        using var web = _net.Open("h1", "web");
        Assert.Contains(" 1 received", Cluster.Shell(web, $"ping -c1 -W5 {Cluster.ClientAddress}"));
        Assert.StartsWith("peer", Cluster.Ask(web, _net.Tables.AddressOf("peer"), 80));
        Assert.StartsWith("web", Cluster.Ask(_net.Client, "192.0.2.2", Port));
        Assert.Equal("docker_gwbridge_2", Assert.Single(_net.Daemon("h1").Records.Values, network => network.IsForOverlays).Name);
    }

    private async Task PublishAsync()
    {
        _net.Tables.AddService("web", new PortConfig { TargetPort = 80, PublishedPort = Port });
        await _net.RunAsync("h1", "web", "web");
        _net.Serve("h1", "web", 80);
    }
}
