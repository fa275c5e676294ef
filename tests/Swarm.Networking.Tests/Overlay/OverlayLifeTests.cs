using System.Collections.Immutable;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Tests.Overlay;

/// <summary>
/// Overlay networks across restarts, interference by other programs, changes of address, and removal.
/// </summary>
public sealed class OverlayLifeTests : IAsyncLifetime
{
    private const int Port = 8080;

    private Cluster _net = null!;

    public async ValueTask InitializeAsync() => _net = await Cluster.StartAsync(hosts: 2);

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Fact]
    public async Task Restarted_daemon_keeps_networks_and_connections()
    {
        var vip = await WebAsync();
        var held = _net.Hold("h1", "client", vip, 80);
        Assert.StartsWith("web-1", await held.StandardOutput.ReadLineAsync());
        await _net.RestartAsync("h1");
        await _net.RestartAsync("h2");
        Assert.Equal(2, _net.Daemon("h1").Tables.Count);
        await held.StandardInput.WriteLineAsync("still");
        Assert.Equal("still", await held.StandardOutput.ReadLineAsync());
        Assert.StartsWith("web-1", _net.Ask("h1", "client", vip, 80));
        Assert.Equal($"web-1 {Cluster.ClientAddress}", Cluster.Ask(_net.Client, "192.0.2.1", Port));

        await _net.RunAsync("h1", "web-2", "web");
        Assert.Contains(
            _net.Tables.AddressOf("web-2"),
            (await Dns.DnsClient.AskAsync(Client(), "tasks.web", Dns.RecordType.A, tcp: false))
        );
    }

    [Theory]
    [InlineData("nsenter --net={0}/overlay/netns ip link del br-appnetwork12")]
    [InlineData("nsenter --net={0}/overlay/netns ip link del vx-appnetwork12")]
    [InlineData("nsenter --net={0}/overlay/netns ip link del vx-ingressnetwo")]
    [InlineData("nsenter --net={0}/overlay/netns ip link del br-ingressnetwo")]
    [InlineData("nft flush ruleset")]
    [InlineData("nft delete table inet swarm_ingress_swarm0")]
    [InlineData("ip link del $(ip -o link | grep -o 'si[0-9a-f]\\{{12\\}}' | head -1)")]
    public async Task Links_and_rules_removed_by_another_program_are_restored(string command)
    {
        var vip = await WebAsync();
        foreach (var host in _net.Hosts.Keys)
        {
            Assert.Equal("", Cluster.Shell(_net.Hosts[host], string.Format(null, command, _net.RunFolder(host))));
        }

        await Waiting.UntilAsync("the link is restored", () =>
            _net.Ask("h1", "client", vip, 80).StartsWith("web-1", StringComparison.Ordinal)
        );
        await Waiting.UntilAsync("the link is restored", () =>
            Cluster.Ask(_net.Client, "192.0.2.1", Port) == $"web-1 {Cluster.ClientAddress}"
        );
    }

    [Fact]
    public async Task Nft_of_this_machine_can_list_the_rules_of_published_ports()
    {
        await WebAsync();
        var rules = Cluster.Shell(_net.Hosts["h1"], "nft list table inet swarm_ingress_swarm0");

        // Without /etc/protocols, nft prints the protocol's number.
        Assert.Matches($@"\b(tcp|6) \. {Port} : goto choose_1", rules);
        Assert.Matches("(?s)maxseg size set \\d+.*ip saddr 127.0.0.0/8 masquerade.*numgen random mod 1 .*map @backends", rules);
        Assert.DoesNotMatch("(?i)error|invalid|unknown", rules);
    }

    [Fact]
    public async Task Flushed_rules_in_a_container_are_restored_by_the_next_change()
    {
        var vip = await WebAsync();
        Cluster.Shell(Client(), "nft flush ruleset");
        Assert.Equal("", _net.Ask("h1", "client", vip, 80));
        for (var change = 2; change <= 3; change++)
        {
            _net.Tables.AddService($"other-{change}");
            await _net.ApplyAsync();
            Assert.StartsWith("web-1", _net.Ask("h1", "client", vip, 80));
        }
    }

    [Fact]
    public async Task Namespace_of_a_stopped_container_is_released()
    {
        await WebAsync();
        await _net.RunAsync("h2", "web-2", "web"); // changes the client's rules
        using var overlay = NetworkNamespace.Open(Path.Combine(_net.RunFolder("h1"), "overlay", "netns"));
        Assert.Equal(2, Links());
        await _net.Daemon("h1").DetachAsync("client", default);
        await Waiting.UntilAsync("the link is restored", () => Links() == 1); // the veth of published ports

        int Links() =>
            Cluster.Shell(overlay, "ip -o link show type veth 2>/dev/null").Split('\n', StringSplitOptions.RemoveEmptyEntries).Length;
    }

    [Fact]
    public async Task Node_is_reached_after_its_address_changed()
    {
        var vip = await WebAsync();
        using (var route = RouteSocket.In(_net.Hosts["h2"]))
        {
            route.DeleteAddress("up0", System.Net.IPAddress.Parse("192.0.2.2"), 24); // deleting the first address deletes the others, too
            route.AddAddress("up0", System.Net.IPAddress.Parse("192.0.2.52"), 24);
        }

        foreach (var network in (string[])[TableMaker.App, TableMaker.Ingress])
        {
            _net.Tables.Change(network, table =>
                table with
                {
                    Peers = table.Peers.SetItem("h2", table.Peers["h2"] with { Address = "192.0.2.52" }),
                }
            );
        }

        await _net.ApplyAsync();
        Assert.StartsWith("web-1", _net.Ask("h1", "client", vip, 80));
        Assert.Equal($"web-1 {Cluster.ClientAddress}", Cluster.Ask(_net.Client, "192.0.2.1", Port));
    }

    [Fact]
    public async Task Host_can_use_the_same_subnet_for_something_else()
    {
        using (var route = RouteSocket.In(_net.Hosts["h1"]))
        {
            route.AddBridge("lan0");
            route.SetUp("lan0");
            route.AddAddress("lan0", System.Net.IPAddress.Parse("10.0.0.77"), 24);
        }

        await WebAsync();
        Assert.Contains(
            "dev lan0",
            Cluster.Shell(_net.Hosts["h1"], $"ip route get {_net.Tables.AddressOf("web-1").Replace("10.0.1.", "10.0.0.")}")
        );
        Assert.Equal($"web-1 {Cluster.ClientAddress}", Cluster.Ask(_net.Client, "192.0.2.1", Port));
        Assert.StartsWith("web-1", Cluster.Ask(_net.Hosts["h1"], "127.0.0.1", Port));
    }

    [Fact]
    public async Task Vxlan_identifier_in_use_is_reported_and_does_not_affect_other_networks()
    {
        Cluster.Shell(_net.Hosts["h1"], "ip link add theirs type vxlan id 5000 dstport 4789 nolearning");
        var before = _net.Tables.Now();
        var other = before[TableMaker.App] with
        {
            Network = before[TableMaker.App].Network with
            {
                Id = "othernetwork12345678",
                Vni = 5000,
                Annotations = new Annotations { Name = "other" },
            },
        };
        var fault = await Assert.ThrowsAsync<NetworkFault>(() =>
            _net.Daemon("h1").ApplyAsync("h1", before.Add(other.Network.Id, other), default)
        );
        Assert.Contains("network other: VXLAN identifier 5000 is already used", fault.Message);
        Assert.Equal([TableMaker.App, TableMaker.Ingress], _net.Daemon("h1").Tables.Keys.Order());

        Cluster.Shell(_net.Hosts["h1"], "ip link del theirs");
        await _net.Daemon("h1").ApplyAsync("h1", before.Add(other.Network.Id, other), default);
        Assert.Equal(3, _net.Daemon("h1").Tables.Count);
    }

    [Fact]
    public async Task Everything_is_removed_with_the_last_network()
    {
        await WebAsync();
        Assert.Contains("fwmark", State());
        await _net.Daemon("h1").DetachAsync("client", default);
        await _net.Daemon("h1").ApplyAsync("h1", ImmutableDictionary<string, NetworkTable>.Empty, default);
        AssertNothingIsLeft();
    }

    [Fact]
    public async Task Node_without_tables_publishes_nothing()
    {
        await WebAsync();
        await _net.RestartAsync("h1", ForgetTables);
        Assert.Empty(_net.Daemon("h1").Tables);
        Assert.Equal("", Cluster.Ask(_net.Client, "192.0.2.1", Port));
        await _net.ApplyAsync();
        Assert.Equal($"web-1 {Cluster.ClientAddress}", Cluster.Ask(_net.Client, "192.0.2.1", Port));
    }

    [Theory]
    [InlineData("true")]
    [InlineData("ip link del $(ip -o link | grep -o 'si[0-9a-f]\\{12\\}' | head -1)")]
    public async Task Interrupted_removal_is_finished_by_the_next_start(string alsoDone)
    {
        await WebAsync();
        await _net.RestartAsync("h1", () =>
        {
            ForgetTables();
            Assert.Equal("", Cluster.Shell(_net.Hosts["h1"], alsoDone));
        });
        await _net.Daemon("h1").ApplyAsync("h1", ImmutableDictionary<string, NetworkTable>.Empty, default);
        AssertNothingIsLeft();
    }

    private void ForgetTables() =>
        Directory.EnumerateFiles(Path.Combine(_net.RunFolder("h1"), "overlay", "tables")).ToList().ForEach(File.Delete);

    private void AssertNothingIsLeft()
    {
        Assert.False(NetworkNamespace.IsNamespace(Path.Combine(_net.RunFolder("h1"), "overlay", "netns")));
        Assert.Empty(Directory.GetFiles(Path.Combine(_net.RunFolder("h1"), "overlay", "tables")));
        Assert.Equal("table inet swarm_swarm0 table inet swarm_transit_swarm0 lo up0 swarm0", State());
    }

    private string State() =>
        string.Join(
            ' ',
            Cluster
                .Shell(
                    _net.Hosts["h1"],
                    "nft list tables | sort; ip -o link | cut -d: -f2 | cut -d@ -f1; "
                        + "ip rule | grep fwmark; ip -o -4 addr show to 10.0.0.0/8"
                )
                .Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
        );

    private NetworkNamespace Client() => _net.Open("h1", "client");

    /// <summary>Starts a client on h1 and a service with a published port on h2.</summary>
    private async Task<string> WebAsync()
    {
        var vip = _net.Tables.AddService("web", new PortConfig { TargetPort = 80, PublishedPort = Port });
        await _net.RunAsync("h1", "client");
        await _net.RunAsync("h2", "web-1", "web");
        _net.Serve("h2", "web-1", 80);
        return vip;
    }
}
