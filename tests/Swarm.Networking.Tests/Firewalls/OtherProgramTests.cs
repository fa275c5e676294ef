using System.Net;
using System.Net.Sockets;
using Swarm.Linux;
using Swarm.Networking.Ports;
using Swarm.Networking.Tests.Overlay;
using static Swarm.Networking.Tests.Firewalls.Shop;

namespace Swarm.Networking.Tests.Firewalls;

/// <summary>The node's rules beside the programs that save, load and add rules.</summary>
public sealed class OtherProgramTests : IAsyncLifetime
{
    private Cluster _net = null!;

    private NetworkNamespace Host => _net.Hosts["h1"];

    private string Saved => Path.Combine(_net.RunFolder("h1"), "saved.nft");

    public async ValueTask InitializeAsync() => _net = await StartAsync();

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Fact]
    public async Task Listed_ruleset_loads_on_a_machine_without_any_of_the_links()
    {
        _net.Tables.AddService("db", new Model.PortConfig { TargetPort = 5432, PublishedPort = 5432 });
        _net.Tables.ChangeService("db", db => db with { Ports = [], LimitedPorts = db.Ports, AllowedClients = ["10.0.0.0/8", "fd00::/8"] });
        await _net.RunAsync("h2", "web-2", "web");
        await _net.Daemon("h1").AttachAsync("plain", "plain", [new PortMapping("tcp", 80, null, 9001)], default);

        Must(Host, $"nft list ruleset >{Saved} && unshare --net sh -c 'nft -f {Saved} && nft list ruleset' | wc -l >{Saved}.lines");

        Assert.Equal(File.ReadLines(Saved).Count(), int.Parse(File.ReadAllText(Saved + ".lines")));
    }

    [Theory]
    [InlineData("flush ruleset")]
    [InlineData("flush table inet swarm_swarm0; flush table inet swarm_ingress_swarm0")]
    [InlineData("")]
    public async Task Stale_copy_of_the_tables_is_replaced(string first)
    {
        await _net.Daemon("h1").AttachAsync("old", "old", [new PortMapping("tcp", 80, null, 9001)], default);
        Must(Host, $"(echo '{first}'; nft list ruleset) >{Saved}");
        await _net.Daemon("h1").DetachAsync("old", default);
        await _net.Daemon("h1").AttachAsync("new", "new", [new PortMapping("tcp", 80, null, 9002)], default);
        _net.Serve("h1", "new", 80);
        _net.Tables.ChangeService("web", web => web with { Ports = [Published with { PublishedPort = 8081 }] });
        await _net.ApplyAsync();

        Must(Host, $"nft -f {Saved}");

        await Waiting.UntilAsync("no rule has an old port", () =>
            Cluster.Shell(Host, "nft list ruleset | grep -cw '9001\\|8080'") == "0\n"
        );
        Assert.StartsWith("new", Cluster.Ask(_net.Client, Node, 9002));
        Assert.StartsWith("web-1", Cluster.Ask(_net.Client, Node, 8081));
    }

    [Fact]
    public async Task Saved_tables_of_a_cluster_that_the_node_has_left_are_deleted_again()
    {
        Must(Host, $"(echo flush ruleset; nft list ruleset) >{Saved}");
        await _net.Daemon("h1")
            .ApplyAsync("h1", System.Collections.Immutable.ImmutableDictionary<string, Model.NetworkTable>.Empty, default);

        Must(Host, $"nft -f {Saved}");

        await Waiting.UntilAsync("they are gone", () => Cluster.Shell(Host, "nft list tables | grep -c 'ingress\\|members'") == "0\n");
    }

    /// <summary>The first is the rule of Tailscale 1.98, and wg-quick restores the whole mark.</summary>
    [Theory]
    [InlineData(-149, "ct state established,related meta mark set ct mark and 0xff0000")]
    [InlineData(-140, "meta mark set ct mark")]
    [InlineData(300, "meta mark set 0x3f00")]
    public async Task Published_port_works_whatever_another_program_does_to_the_mark(int priority, string rule)
    {
        Must(
            Host,
            "sysctl -qw net.ipv4.conf.all.rp_filter=1 && ip route add default via 192.0.2.100 && ip route add default via 2001:db8::100"
        );
        foreach (var (type, hook) in ((string, string)[])[("filter", "prerouting"), ("route", "output")])
        {
            Must(Host, $"nft 'add table inet vpn; add chain inet vpn {hook} {{ type {type} hook {hook} priority {priority}; {rule}; }}'");
        }

        foreach (var (from, address) in ((NetworkNamespace, string)[])[(_net.Client, Node), (_net.Client, $"[{Node6}]"), (Host, Node)])
        {
            using var client = await ConnectAsync(from, address, Port);
            await EchoAsync(client);
            client.StandardInput.Close();
        }
    }

    [Fact]
    public async Task Connection_that_has_arrived_before_the_rules_of_its_port_is_answered()
    {
        // This holds the moment open in which the port is claimed, and has no rules yet.
        Must(_net.Client, "ping -qc1 192.0.2.1 >/dev/null");
        var claim = Host.Run(() => PortSocket.Bind("tcp", new IPEndPoint(IPAddress.Any, 8081), serves: false));
        using var client = _net.Client.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        var connecting = client.ConnectAsync(IPAddress.Parse(Node), 8081);
        await Waiting.UntilAsync("the SYN is tracked", () => Cluster.Shell(Host, "conntrack -L -p tcp --dport 8081").Contains("SYN_SENT"));
        PortSocket.Release(claim);

        _net.Tables.ChangeService("web", web => web with { Ports = [Published with { PublishedPort = 8081 }] });
        await _net.ApplyAsync();

        await connecting.WaitAsync(TimeSpan.FromSeconds(30));
        using var answer = new StreamReader(new NetworkStream(client));
        Assert.StartsWith("web-1", await answer.ReadLineAsync());
    }

    [Fact]
    public async Task Address_that_is_no_longer_allowed_loses_its_connection_and_the_node_keeps_its_own()
    {
        using var removed = await ConnectAsync(_net.Client, Node, Port);
        using var own = await ConnectAsync(Host, Node, Port);

        _net.Tables.ChangeService("web", web => web with { Ports = [], LimitedPorts = web.Ports, AllowedClients = ["10.0.0.0/8"] });
        await _net.ApplyAsync();

        await Waiting.UntilAsync("the task cannot send to it", () =>
            !Cluster.Shell(Host, $"conntrack -L -s {Cluster.ClientAddress}").Contains("dport=8080")
        );
        await removed.StandardInput.WriteLineAsync("more");
        await removed.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal("", await removed.StandardOutput.ReadToEndAsync());
        await EchoAsync(own);
        own.StandardInput.Close();
    }
}
