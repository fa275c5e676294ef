using System.Net;
using Swarm.Linux;
using Swarm.Networking.Bridge;
using Swarm.Networking.Netlink;
using Swarm.Networking.Networks;
using Swarm.Networking.Ports;
using Swarm.Networking.Sandboxes;

namespace Swarm.Networking.Tests.Bridge;

/// <summary>Attachments across restarts, crashes, and interference by other programs.</summary>
public sealed class LifeTests
{
    private static readonly PortMapping Web = new("tcp", 80, null, 8080);

    [Fact]
    public async Task Attaching_a_container_again_changes_nothing()
    {
        await using var net = await Topology.StartAsync();
        var first = await net.Bridge.AttachAsync("a", "a", [Web], default);
        Assert.Same(first, await net.Bridge.AttachAsync("a", "a", [Web], default));
        Assert.Equal(IPAddress.Parse("172.17.0.2"), first.Address);
        Assert.Equal("02:42:ac:11:00:02", first.MacText);
        using var ns = net.Open("a");
        using var route = RouteSocket.In(ns);
        var eth0 = route.FindLink("eth0")!;
        Assert.Equal((true, first.Mac), (eth0.IsUp, eth0.Mac));
        Assert.Contains(new Route(null, IPAddress.Parse("172.17.0.1"), eth0.Index), route.Routes());
        Assert.True(route.FindLink("lo")!.IsUp);
    }

    [Fact]
    public async Task Default_subnet_follows_the_fixed_cidr()
    {
        await using var net = await Topology.StartAsync(options => options with { FixedCidr = IPNetwork.Parse("10.98.1.0/24") });
        foreach (
            var (range, subnet, gateway) in new[]
            {
                ("10.98.1.0/24", "10.98.1.0/24", "10.98.1.1"), // taken as the subnet
                ("10.98.1.128/25", "10.98.1.0/24", "10.98.1.1"), // part of the present subnet
                ("10.98.0.0/16", "10.98.0.0/16", "10.98.0.1"), // a larger subnet
            }
        )
        {
            net.Options = net.Options with { FixedCidr = IPNetwork.Parse(range) };
            await net.RestartAsync();
            var pool = net.Bridge.Records[net.Bridge.DefaultId].Pools[0];
            Assert.Equal((subnet, range, gateway), (pool.Subnet.ToString(), pool.Range.ToString(), pool.Gateway!.ToString()));
        }
    }

    [Fact]
    public async Task Link_sysctls_are_set_in_the_container()
    {
        await using var net = await Topology.StartAsync();
        var request = new EndpointRequest("bridge") { LinkName = "lan0", Sysctls = ["net.ipv4.conf.IFNAME.log_martians=1"] };
        await net.Bridge.AttachAsync(new SandboxRequest("a", "a", [request], []), default);
        using var ns = net.Open("a");
        Assert.Equal("1", ns.Run(() => Sysctl.Get("net/ipv4/conf/lan0/log_martians")));
        var unknown = await Assert.ThrowsAsync<NetworkFault>(() =>
            net.Bridge.AttachAsync(
                new SandboxRequest("b", "b", [request with { Sysctls = ["net.ipv4.conf.IFNAME.nothing=1"] }], []),
                default
            )
        );
        Assert.StartsWith("unable to write to '/proc/sys/net/ipv4/conf/lan0/nothing': ", unknown.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Container_without_IPv6_gets_no_IPv6_address_on_any_network()
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.CreateAsync(Ask.For("one") with { EnableIPv6 = true }, default);
        await net.Bridge.CreateAsync(Ask.For("two") with { EnableIPv6 = true }, default);
        await net.Bridge.AttachAsync(new SandboxRequest("a", "a", [new EndpointRequest("one")], []) { IsWithoutIPv6 = true }, default);
        var sandbox = await net.Bridge.ConnectAsync("a", new EndpointRequest("two"), default);
        Assert.All(sandbox.Endpoints, endpoint => Assert.Null(endpoint.Address6));
        using var ns = net.Open("a");
        using var route = RouteSocket.In(ns);
        Assert.DoesNotContain(route.Addresses(), address =>
            address.Address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetworkV6
        );
    }

    [Fact]
    public async Task Requested_link_name_is_unique_and_other_links_get_free_names()
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.CreateAsync(Ask.For("one"), default);
        await net.Bridge.CreateAsync(Ask.For("two"), default);
        var sandbox = await net.Bridge.AttachAsync(
            new SandboxRequest("a", "a", [new EndpointRequest("bridge"), new EndpointRequest("one") { LinkName = "eth0" }], []),
            default
        );
        Assert.Equal(["eth0", "eth1"], sandbox.Endpoints.Select(endpoint => endpoint.LinkName));
        var taken = await Assert.ThrowsAsync<NetworkFault>(() =>
            net.Bridge.ConnectAsync("a", new EndpointRequest("two") { LinkName = "eth1" }, default)
        );
        Assert.Equal("error renaming interface of network two to \"eth1\": file exists", taken.Message);
    }

    [Fact]
    public async Task Detaching_removes_everything_and_can_be_repeated()
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.AttachAsync("a", "a", [Web], default);
        await net.Bridge.DetachAsync("a", default);
        await net.Bridge.DetachAsync("a", default);
        Assert.False(File.Exists(net.Bridge.NamespacePath("a")));
        Assert.Empty(net.Bridge.Sandboxes);
        Assert.DoesNotContain("8080", net.Nft("list", "ruleset"));
        await net.Bridge.AttachAsync("a", "a", [Web], default);
        Assert.Contains("8080", net.Nft("list", "ruleset"));
    }

    [Fact]
    public async Task Restarted_daemon_keeps_addresses_ports_and_connections()
    {
        await using var net = await Topology.StartAsync();
        var a = await net.Bridge.AttachAsync("a", "a", [Web], default);
        await net.Bridge.AttachNoneAsync("n", default);
        net.Serve("a", 80);
        await net.StopAsync();
        Assert.StartsWith("a ", Topology.Ask(net.Outside, Topology.HostAddress, 8080));

        await net.RestartAsync();
        Assert.Equal(["a", "n"], net.Bridge.Sandboxes.Keys.Order());
        Assert.StartsWith("a ", Topology.Ask(net.Outside, Topology.HostAddress, 8080));
        var b = await net.Bridge.AttachAsync("b", "b", [], default);
        Assert.NotEqual(a.Address, b.Address);
        var taken = await Assert.ThrowsAsync<NetworkFault>(() => net.Bridge.AttachAsync("c", "c", [Web], default));
        Assert.EndsWith("Bind for 0.0.0.0:8080 failed: port is already allocated", taken.Message);
        Assert.Equal(
            (a.EndpointId, a.Address, a.MacText),
            net.Bridge.Sandboxes["a"].Endpoints[0] is var again ? (again.EndpointId, again.Address, again.MacText) : default
        );
        Assert.Equal(
            ["0.0.0.0:8080", "[::]:8080"],
            net.Bridge.Sandboxes["a"].Ports.Select(port => new IPEndPoint(port.HostAddress!, port.HostPort).ToString())
        );
    }

    [Fact]
    public async Task Restarted_daemon_removes_namespaces_and_ports_without_a_container()
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.AttachAsync("gone", "gone", [Web], default);
        await net.Bridge.AttachAsync("kept", "kept", [], default);
        await net.StopAsync();
        NetworkNamespace.Delete(net.Bridge.NamespacePath("gone"));
        var stray = net.Bridge.NamespacePath(new string('a', 64));
        NetworkNamespace.Create(stray).Dispose();
        net.Nft("add element inet swarm_swarm0 published { tcp . 9 : 172.17.0.9 . 9 }".Split(' '));

        await net.RestartAsync();
        Assert.Equal(["kept"], net.Bridge.Sandboxes.Keys);
        Assert.False(File.Exists(stray));
        Assert.DoesNotContain("tcp . ", net.Nft("list", "ruleset"));
    }

    /// <summary>A crash during an attachment leaves a namespace without a file, with or without its links.</summary>
    [Fact]
    public async Task Interrupted_attachment_is_removed_at_the_next_start()
    {
        await using var net = await Topology.StartAsync();
        await net.StopAsync();
        var id = new string('a', 64);
        var half = net.Bridge.NamespacePath(id);
        using (var ns = NetworkNamespace.Create(half))
        using (var route = RouteSocket.In(net.Host))
        {
            route.AddVeth(new VethPair("sv0123456789ab", route.FindLink("swarm0")!.Index, 0, "eth0", null), ns);
        }

        await net.RestartAsync();
        Assert.False(File.Exists(half));
        using (var route = RouteSocket.In(net.Host))
        {
            Assert.Null(route.FindLink("sv0123456789ab"));
        }

        Assert.Equal(IPAddress.Parse("172.17.0.2"), (await net.Bridge.AttachAsync(id, "half", [], default)).Address);
    }

    [Fact]
    public async Task Retain_detaches_containers_that_are_not_running()
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.AttachAsync("a", "a", [Web], default);
        await net.Bridge.AttachAsync("b", "b", [], default);
        await net.Bridge.RetainAsync(new HashSet<string> { "b" }, default);
        Assert.Equal(["b"], net.Bridge.Sandboxes.Keys);
        Assert.False(File.Exists(net.Bridge.NamespacePath("a")));
    }

    [Fact]
    public async Task Bridge_deleted_while_the_daemon_is_stopped_is_restored_with_its_containers()
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.AttachAsync("a", "a", [Web], default);
        net.Serve("a", 80);
        await net.StopAsync();
        using (var route = RouteSocket.In(net.Host))
        {
            route.DeleteLink("swarm0");
        }

        await net.RestartAsync();
        Assert.StartsWith("a ", Topology.Ask(net.Outside, Topology.HostAddress, 8080));
    }

    [Fact]
    public async Task Change_that_the_kernel_refuses_replaces_the_table_and_the_next_one_does_not()
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.AttachAsync("a", "a", [Web], default);
        net.Serve("a", 80);
        net.Nft("add element inet swarm_swarm0 published { tcp . 8081 : 172.17.0.99 . 80 }");
        var first = TableWithHandle();
        await net.Bridge.AttachAsync("b", "b", [Web with { HostPort = 8081 }], default);
        net.Serve("b", 80);
        Assert.StartsWith("a ", Topology.Ask(net.Outside, Topology.HostAddress, 8080));
        Assert.StartsWith("b ", Topology.Ask(net.Outside, Topology.HostAddress, 8081));
        var second = TableWithHandle();
        Assert.NotEqual(first, second);

        await net.Bridge.DetachAsync("b", default);
        Assert.DoesNotContain("8081", net.Nft("list", "ruleset"));
        Assert.Equal(second, TableWithHandle());

        net.Nft("flush map inet swarm_swarm0 published");
        await net.Bridge.DetachAsync("a", default);
        Assert.DoesNotContain("8080", net.Nft("list", "ruleset"));
        Assert.NotEqual(second, TableWithHandle());

        string TableWithHandle() => net.Nft("--handle", "list", "table", "inet", "swarm_swarm0").Split('\n')[0];
    }

    [Theory]
    [InlineData("flush", "ruleset")]
    [InlineData("flush", "table", "inet", "swarm_swarm0")]
    [InlineData("delete", "table", "inet", "swarm_swarm0")]
    [InlineData("flush", "chain", "inet", "swarm_swarm0", "prerouting")]
    public async Task Rules_removed_by_another_program_are_restored(params string[] nft)
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.AttachAsync("a", "a", [Web], default);
        net.Serve("a", 80);
        var before = net.Nft("list", "ruleset");
        net.Nft(nft);
        await UntilAsync(() => net.Nft("list", "ruleset"), before);
        Assert.StartsWith("a ", Topology.Ask(net.Outside, Topology.HostAddress, 8080));
    }

    [Fact]
    public async Task Bridge_deleted_by_another_program_is_restored_with_its_containers()
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.AttachAsync("a", "a", [Web], default);
        await net.Bridge.AttachAsync("b", "b", [], default);
        net.Serve("a", 80);
        using (var route = RouteSocket.In(net.Host))
        {
            route.DeleteLink("swarm0");
            await UntilAsync(() => $"{route.FindLink(net.Bridge.Sandboxes["a"].Endpoints[0].HostLink)!.MasterIndex > 0}", "True");
        }

        await net.Bridge.AttachAsync("c", "c", [], default);
        Assert.StartsWith("a ", Topology.Ask(net.Outside, Topology.HostAddress, 8080));
        Assert.StartsWith("a ", net.Ask("c", "172.17.0.2", 80));
        Assert.StartsWith("a ", net.Ask("b", "172.17.0.2", 80));
    }

    [Fact]
    public async Task Restored_bridge_does_not_enable_forwarding_without_ip_forward()
    {
        await using var net = await Topology.StartAsync(options => options with { Forwards = false });
        net.Host.Run(() => Sysctl.Set("net/ipv4/ip_forward", "0"));
        using var route = RouteSocket.In(net.Host);
        var deleted = route.FindLink("swarm0")!.Index;
        route.DeleteLink("swarm0");
        await Waiting.UntilAsync("the bridge is restored", () => route.FindLink("swarm0") is { } link && link.Index != deleted);
        await net.Bridge.AttachAsync("a", "a", [], default); // runs after the whole repair
        Assert.Equal("0", net.Host.Run(() => Sysctl.Get("net/ipv4/ip_forward")));
    }

    private static async Task UntilAsync(Func<string> seen, string wanted)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (seen() is var now && now != wanted)
        {
            Assert.False(deadline.IsCancellationRequested, $"last seen: {now}\nwanted: {wanted}");
            await Task.Delay(10);
        }
    }

    [Fact]
    public async Task Teardown_removes_links_rules_and_files()
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.AttachAsync("a", "a", [Web], default);
        await net.Bridge.AttachNoneAsync("n", default);
        await net.Bridge.TeardownAsync(default);
        using var route = RouteSocket.In(net.Host);
        Assert.Null(route.FindLink("swarm0"));
        Assert.Equal("", net.Nft("list", "ruleset"));
        Assert.Empty(Directory.EnumerateFileSystemEntries(net.Options.RunFolder));
    }

    [Fact]
    public async Task Two_daemons_in_one_namespace_do_not_affect_each_other()
    {
        await using var net = await Topology.StartAsync();
        var options = net.Options with { RunFolder = net.Options.RunFolder + "2", LinkName = "swarm1", InstanceId = "node-2" };
        await using var other = await BridgeNetworks.StartAsync(
            options,
            net.Host,
            TimeProvider.System,
            new Random(8),
            Microsoft.Extensions.Logging.Abstractions.NullLoggerFactory.Instance,
            default
        );
        await net.Bridge.AttachAsync("a", "a", [Web], default);
        var b = await other.AttachAsync("b", "b", [Web with { HostPort = 8081 }], default);
        Assert.StartsWith("172.18.", b.Address!.ToString());
        net.Serve("a", 80);
        using (var ns = NetworkNamespace.Open(other.NamespacePath("b")))
        {
            net.Serve(ns, 80, "b");
        }

        Assert.StartsWith("b ", Topology.Ask(net.Outside, Topology.HostAddress, 8081));
        var taken = await Assert.ThrowsAsync<NetworkFault>(() => other.AttachAsync("c", "c", [Web], default));
        Assert.EndsWith("address already in use", taken.Message);
        await other.TeardownAsync(default);
        Assert.StartsWith("a ", Topology.Ask(net.Outside, Topology.HostAddress, 8080));
    }

    [Fact]
    public async Task Predefined_networks_keep_their_ids_after_a_restart()
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.AttachAsync("a", "a", [], default);
        var before = Networks();
        Assert.InRange(before[0].Created, DateTimeOffset.UtcNow.AddMinutes(-5), DateTimeOffset.UtcNow);
        await net.RestartAsync();
        Assert.Equal(
            before.Select(network => (network.Name, network.Id, network.Created)),
            Networks().Select(network => (network.Name, network.Id, network.Created))
        );
        Assert.Equal(
            [("bridge", "bridge"), ("host", "host"), ("none", "null")],
            Networks().Select(network => (network.Name, network.Driver))
        );
        Assert.Equal(3, before.Select(network => network.Id).Distinct().Count());
        Assert.Equal(IPNetwork.Parse("172.17.0.0/16"), Networks()[0].Pools[0].Subnet);
        Assert.NotNull(net.Bridge.Sandboxes["a"].On(net.Bridge.DefaultId));

        List<NetworkRecord> Networks() => [.. net.Bridge.Records.Values.OrderBy(network => network.Name, StringComparer.Ordinal)];
    }

    [Fact]
    public async Task Containers_attached_concurrently_get_different_addresses_and_ports()
    {
        await using var net = await Topology.StartAsync();
        var endpoints = await Task.WhenAll(
            Enumerable.Range(0, 40).Select(i => net.Bridge.AttachAsync($"c{i}", $"c{i}", [new PortMapping("tcp", 80, null, 0)], default))
        );
        Assert.Equal(40, endpoints.Select(endpoint => endpoint.Address).Distinct().Count());
        Assert.Equal(
            40,
            net.Bridge.Sandboxes.Values.Select(sandbox => sandbox.Ports[0].HostPort).Where(port => port > 0).Distinct().Count()
        );
        await Task.WhenAll(endpoints.Select(endpoint => net.Bridge.DetachAsync(endpoint.ContainerId, default)));
        Assert.Empty(Directory.GetFiles(Path.Combine(net.Options.RunFolder, "netns")));
    }
}
