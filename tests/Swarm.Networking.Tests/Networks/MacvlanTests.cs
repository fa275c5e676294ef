using System.Net;
using Swarm.Networking.Networks;
using Swarm.Networking.Ports;
using Swarm.Networking.Sandboxes;
using Swarm.Networking.Tests.Dns;

namespace Swarm.Networking.Tests.Networks;

/// <summary>Containers on a link of the host, with other machines on the same network.</summary>
public sealed class MacvlanTests : IAsyncLifetime
{
    private Topology _net = null!;

    public async ValueTask InitializeAsync()
    {
        _net = await Topology.StartAsync();
        _net.Serve(_net.Outside, 7000, "outside");
    }

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Fact]
    public async Task Macvlan_containers_reach_machines_on_the_parents_network()
    {
        await _net.Bridge.CreateAsync(Lan("lan"), default);
        var sandbox = await _net.Bridge.AttachAsync(
            new SandboxRequest("a", "a", [new EndpointRequest("lan") { Names = ["a"] }], [new PortMapping("tcp", 80, null, 8080)]),
            default
        );
        await _net.Bridge.AttachToAsync("b", "lan");
        _net.Serve("a", 80);
        Assert.Equal("outside 192.0.2.128", _net.Ask("a", Topology.OutsideAddress, 7000));
        Assert.Equal("a 192.0.2.2", Topology.Ask(_net.Outside, "192.0.2.128", 80));
        Assert.Equal("a 192.0.2.129", _net.Ask("b", "192.0.2.128", 80));
        Assert.Equal("", Topology.Ask(_net.Host, "192.0.2.128", 80)); // macvlan links cannot reach their own host

        Assert.Empty(sandbox.Ports);
        Assert.Equal("", Topology.Ask(_net.Outside, Topology.HostAddress, 8080));
        using var b = _net.Open("b");
        Assert.Equal(["192.0.2.128"], await DnsClient.AskAsync(b, "a", RecordType.A, tcp: false));
        Assert.Contains("default via 192.0.2.2", Overlay.Cluster.Shell(b, "ip route"));
        Assert.DoesNotContain("192.0.2.128", _net.Nft("list", "ruleset"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Macvlan_network_supports_restart_connect_and_disconnect()
    {
        await _net.Bridge.CreateAsync(Lan("lan"), default);
        await _net.Bridge.CreateAsync(Ask.For("one").With("10.50.0.0/24"), default);
        await _net.Bridge.AttachToAsync("a", "lan");
        _net.Serve("a", 80);
        await _net.RestartAsync();
        Assert.Equal("192.0.2.128", _net.Bridge.Sandboxes["a"].Endpoints.Single().Address!.ToString());
        Assert.Equal("a 192.0.2.2", Topology.Ask(_net.Outside, "192.0.2.128", 80));
        Assert.Equal("192.0.2.129", (await _net.Bridge.AttachToAsync("b", "lan")).Endpoints[0].Address!.ToString());

        var both = await _net.Bridge.ConnectAsync("a", new EndpointRequest("one"), default);
        var left = await _net.Bridge.DisconnectAsync("a", both.Endpoints[0].NetworkId, default);
        Assert.Equal("10.50.0.2", left.Endpoints.Single().Address!.ToString());
        Assert.Equal("", Topology.Ask(_net.Outside, "192.0.2.128", 80));
        await _net.Bridge.ConnectAsync("a", new EndpointRequest("lan"), default);
        Assert.Equal("a 192.0.2.2", Topology.Ask(_net.Outside, _net.Bridge.Sandboxes["a"].Endpoints[1].Address!.ToString(), 80));
        await _net.Bridge.DetachAsync("a", default);
        await _net.Bridge.DetachAsync("b", default);
        await _net.Bridge.RemoveAsync("lan", default);
        Assert.Contains("up0", Links());
    }

    [Fact]
    public async Task Private_mode_keeps_containers_apart()
    {
        await _net.Bridge.CreateAsync(Lan("lan").RawOption("macvlan_mode", "private"), default);
        await _net.Bridge.AttachToAsync("a", "lan");
        await _net.Bridge.AttachToAsync("b", "lan");
        _net.Serve("a", 80);
        Assert.Equal("", _net.Ask("b", "192.0.2.128", 80));
        Assert.Equal("a 192.0.2.2", Topology.Ask(_net.Outside, "192.0.2.128", 80));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Internal_macvlan_network_uses_a_dummy_parent_that_is_removed_with_it(bool isInternal)
    {
        var made = await _net.Bridge.CreateAsync(
            (
                isInternal
                    ? Lan("lan") with
                    {
                        Internal = true,
                    }
                    : Ask.For("lan").With("192.0.2.0/24", range: "192.0.2.128/25", gateway: "192.0.2.2")
            ) with
            {
                Driver = "macvlan",
            },
            default
        );
        Assert.Null((await _net.Bridge.AttachToAsync("a", "lan")).Endpoints.Single().Gateway);
        await _net.Bridge.AttachToAsync("b", "lan");
        _net.Serve("a", 80);
        Assert.StartsWith("a", _net.Ask("b", "192.0.2.128", 80));
        Assert.Equal("", _net.Ask("a", Topology.OutsideAddress, 7000));
        Assert.Contains("dm-" + made.Id[..12], Links());
        await _net.Bridge.DetachAsync("a", default);
        await _net.Bridge.DetachAsync("b", default);
        await _net.Bridge.RemoveAsync("lan", default);
        Assert.DoesNotContain("dm-", Links());
    }

    [Fact]
    public async Task Macvlan_network_allocates_from_the_next_subnet_when_one_is_full()
    {
        await _net.Bridge.CreateAsync(
            Ask.For("lan").With("192.0.2.128/30").With("10.80.0.0/24", gateway: "10.80.0.254").RawOption("parent", "up0") with
            {
                Driver = "macvlan",
            },
            default
        );
        Assert.Equal(("192.0.2.130", "192.0.2.129"), await AttachAsync("a", null));
        Assert.Equal(("10.80.0.1", "10.80.0.254"), await AttachAsync("b", null));
        Assert.Equal(("10.80.0.20", "10.80.0.254"), await AttachAsync("c", "10.80.0.20"));
        _net.Serve("c", 80);
        Assert.Equal("c 10.80.0.1", _net.Ask("b", "10.80.0.20", 80));

        await _net.RestartAsync();
        Assert.Equal("Address already in use", (await Assert.ThrowsAsync<NetworkFault>(() => AttachAsync("d", "10.80.0.20"))).Message);
        await _net.Bridge.DetachAsync("a", default);
        Assert.Equal(("192.0.2.130", "192.0.2.129"), await AttachAsync("d", null));

        async Task<(string, string)> AttachAsync(string name, string? address)
        {
            var request = new EndpointRequest("lan") { Address = address is null ? null : IPAddress.Parse(address) };
            var endpoint = (await _net.Bridge.AttachAsync(new SandboxRequest(name, name, [request], []), default)).Endpoints.Single();
            return (endpoint.Address!.ToString(), endpoint.Gateway!.ToString());
        }
    }

    [Fact]
    public async Task Macvlan_container_without_an_address_keeps_its_mac()
    {
        await _net.Bridge.CreateAsync(Ask.For("lan").RawOption("parent", "up0") with { Driver = "macvlan", EnableIPv4 = false }, default);
        var first = (await _net.Bridge.AttachToAsync("a", "lan")).Endpoints.Single();
        Assert.Equal((null, null), (first.Address, first.Address6));
        using (var inside = _net.Open("a"))
        {
            Overlay.Cluster.Shell(inside, "ip addr add 192.0.2.200/24 dev eth0");
        }

        _net.Serve("a", 80);
        Assert.Equal("a 192.0.2.2", Topology.Ask(_net.Outside, "192.0.2.200", 80));
        await _net.RestartAsync();
        Assert.Equal(first.MacText, _net.Bridge.Sandboxes["a"].Endpoints.Single().MacText);
        await _net.Bridge.DetachAsync("a", default);
        Assert.Equal(first.MacText, (await _net.Bridge.AttachToAsync("a", "lan")).Endpoints.Single().MacText);
    }

    [Fact]
    public async Task Vlan_parent_is_created_or_refused_if_the_kernel_lacks_vlans()
    {
        var spec = Ask.For("lan").With("10.70.0.0/24").RawOption("parent", "up0.7") with { Driver = "macvlan" };
        var hasVlans = Overlay
            .Cluster.Shell(_net.Host, "ip link add link up0 name probe type vlan id 9 && ip link del probe && echo yes")
            .Contains("yes");
        if (hasVlans)
        {
            await _net.Bridge.CreateAsync(spec, default);
            Assert.Contains("up0.7", Links());
            await _net.Bridge.RemoveAsync("lan", default);
        }
        else
        {
            var refused = await Assert.ThrowsAsync<NetworkFault>(() => _net.Bridge.CreateAsync(spec, default));
            Assert.Equal(
                (NetworkFaultKind.Unsupported, "sub-interface up0.7: this host's kernel has no VLANs (CONFIG_VLAN_8021Q)"),
                (refused.Kind, refused.Message)
            );
            Assert.DoesNotContain(_net.Bridge.Records.Values, record => record.Name == "lan");
        }

        Assert.DoesNotContain("up0.7", Links());
    }

    [Fact]
    public async Task Parent_missing_at_the_start_is_found_when_a_container_joins()
    {
        Overlay.Cluster.Shell(_net.Host, "ip link add wan0 type veth peer name wan1 && ip link set wan0 up");
        await _net.Bridge.CreateAsync(Lan("lan").RawOption("parent", "wan0"), default);
        Overlay.Cluster.Shell(_net.Host, "ip link del wan0");
        await _net.RestartAsync();
        var missing = await Assert.ThrowsAsync<NetworkFault>(() => _net.Bridge.AttachToAsync("a", "lan"));
        Assert.Equal("invalid subinterface vlan name wan0, example formatting is eth0.10", missing.Message);
        Overlay.Cluster.Shell(_net.Host, "ip link add wan0 type veth peer name wan1 && ip link set wan0 up");
        Assert.Equal("192.0.2.129", (await _net.Bridge.AttachToAsync("a", "lan")).Endpoints[0].Address!.ToString());
    }

    private static NetworkSpec Lan(string name) =>
        Ask.For(name).With("192.0.2.0/24", range: "192.0.2.128/25", gateway: Topology.OutsideAddress).RawOption("parent", "up0") with
        {
            Driver = "macvlan",
        };

    private string Links() => Overlay.Cluster.Shell(_net.Host, "ip -o link");
}
