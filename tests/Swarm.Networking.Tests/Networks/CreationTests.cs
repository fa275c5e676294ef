using System.Net;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;
using Swarm.Networking.Networks;

namespace Swarm.Networking.Tests.Networks;

/// <summary>Creation, persistence and removal of user networks, and refusals with Docker's messages.</summary>
public sealed class CreationTests : IAsyncLifetime
{
    private Topology _net = null!;

    public async ValueTask InitializeAsync() => _net = await Topology.StartAsync();

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Fact]
    public async Task Default_subnets_are_used_in_order_and_reused_after_removal()
    {
        var one = await _net.Bridge.CreateAsync(Ask.For("one"), default);
        var two = await _net.Bridge.CreateAsync(Ask.For("two") with { EnableIPv6 = true }, default);
        Assert.Equal("172.18.0.0/16", one.Pools[0].Subnet.ToString());
        Assert.Equal("172.19.0.1", two.Pools[0].Gateway!.ToString());
        Assert.Equal(64, two.Pools[1].Subnet.PrefixLength);
        await _net.Bridge.RemoveAsync("one", default);
        Assert.Equal("172.18.0.0/16", (await _net.Bridge.CreateAsync(Ask.For("three"), default)).Pools[0].Subnet.ToString());
    }

    [Fact]
    public async Task Network_is_refused_when_the_default_pools_are_exhausted()
    {
        _net.Options = _net.Options with { DefaultPools = [new DefaultPool(IPNetwork.Parse("10.60.0.0/23"), 24)] };
        await _net.RestartAsync(); // the default bridge keeps its subnet
        Assert.Equal("10.60.0.0/24", (await _net.Bridge.CreateAsync(Ask.For("one"), default)).Pools[0].Subnet.ToString());
        Assert.Equal("10.60.1.0/24", (await _net.Bridge.CreateAsync(Ask.For("two"), default)).Pools[0].Subnet.ToString());
        var full = await Assert.ThrowsAsync<NetworkFault>(() => _net.Bridge.CreateAsync(Ask.For("three"), default));
        Assert.Equal("all predefined address pools have been fully subnetted", full.Message);
    }

    [Fact]
    public async Task Network_survives_a_restart_with_its_containers_until_it_is_removed()
    {
        var made = await _net.Bridge.CreateAsync(
            Ask.For("kept").With("10.61.0.0/24", "10.61.0.128/25", "10.61.0.250", ("router", "10.61.0.128")) with
            {
                Labels = Sorted("a", "b"),
                Attachable = true,
            },
            default
        );
        await _net.Bridge.AttachToAsync("web", "kept");
        await _net.RestartAsync();
        var found = _net.Bridge.Records[made.Id];
        Assert.Equal((made.Name, made.Created, made.Labels["a"], true), (found.Name, found.Created, found.Labels["a"], found.Attachable));
        Assert.Equal(
            (made.Pools[0].Subnet, made.Pools[0].Range, made.Pools[0].Gateway, made.Pools[0].Auxiliary["router"]),
            (found.Pools[0].Subnet, found.Pools[0].Range, found.Pools[0].Gateway, found.Pools[0].Auxiliary["router"])
        );
        Assert.Equal("10.61.0.129", _net.Bridge.Sandboxes["web"].Endpoints[0].Address!.ToString());
        Assert.Equal("10.61.0.130", (await _net.Bridge.AttachToAsync("web2", "kept")).Endpoints[0].Address!.ToString());
        await _net.Bridge.DetachAsync("web", default);
        await _net.Bridge.DetachAsync("web2", default);
        await _net.Bridge.RemoveAsync("kept", default);
        await _net.RestartAsync();
        Assert.False(_net.Bridge.Records.ContainsKey(made.Id));
        using var route = RouteSocket.In(_net.Host);
        Assert.Null(route.FindLink("br-" + made.Id[..12]));
        Assert.DoesNotContain("10.61.0.0", _net.Nft("list", "ruleset"), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(_net.Options.StateFolder));
    }

    [Fact]
    public async Task Deleted_bridge_of_a_user_network_is_restored_by_a_restart()
    {
        var made = await _net.Bridge.CreateAsync(Ask.For("one"), default);
        await _net.Bridge.AttachToAsync("a", "one");
        await _net.Bridge.AttachToAsync("b", "one");
        _net.Serve("a", 80);
        await _net.StopAsync();
        using (var route = RouteSocket.In(_net.Host))
        {
            route.DeleteLink("br-" + made.Id[..12]);
        }

        await _net.RestartAsync();
        Assert.StartsWith("a ", _net.Ask("b", "172.18.0.2", 80), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Network_in_use_cannot_be_removed()
    {
        await _net.Bridge.CreateAsync(Ask.For("one"), default);
        var endpoint = (await _net.Bridge.AttachToAsync("web", "one")).Endpoints[0];
        var fault = await Assert.ThrowsAsync<NetworkFault>(() => _net.Bridge.RemoveAsync("one", default));
        Assert.Equal(
            (
                NetworkFaultKind.Forbidden,
                $"error while removing network: network one has active endpoints (name:\"web\" id:\"{endpoint.EndpointId[..12]}\")"
            ),
            (fault.Kind, fault.Message)
        );
    }

    [Fact]
    public async Task Bridge_that_existed_before_the_network_stays_after_its_removal()
    {
        using var route = RouteSocket.In(_net.Host);
        route.AddBridge("mine0");
        await _net.Bridge.CreateAsync(Ask.For("one").Option("bridge.name", "mine0"), default);
        var twin = await Assert.ThrowsAsync<NetworkFault>(() =>
            _net.Bridge.CreateAsync(Ask.For("two").Option("bridge.name", "mine0"), default)
        );
        Assert.EndsWith("networks have same bridge name", twin.Message, StringComparison.Ordinal);
        await _net.Bridge.RemoveAsync("one", default);
        Assert.NotNull(route.FindLink("mine0"));
    }

    public static TheoryData<NetworkSpec, NetworkFaultKind, string> Refusals =>
        new()
        {
            { Ask.For(" "), NetworkFaultKind.Invalid, "invalid name: name is empty" },
            { Ask.For("host"), NetworkFaultKind.Forbidden, "operation is not permitted on predefined host network " },
            { Ask.For("there"), NetworkFaultKind.Conflict, "network with name there already exists" },
            { Ask.For("x") with { Driver = "null" }, NetworkFaultKind.Forbidden, "only one instance of \"null\" network is allowed" },
            {
                Ask.For("x") with
                {
                    Driver = "ipvlan",
                },
                NetworkFaultKind.Unsupported,
                "network driver ipvlan is not supported here: use bridge or macvlan"
            },
            {
                Ask.For("x").RawOption("macvlan_mode", "odd") with
                {
                    Driver = "macvlan",
                },
                NetworkFaultKind.Invalid,
                "requested macvlan mode 'odd' is not valid, 'bridge' mode is the macvlan driver default"
            },
            {
                Ask.For("x").RawOption("parent", "lo") with
                {
                    Driver = "macvlan",
                },
                NetworkFaultKind.Invalid,
                "loopback interface is not a valid macvlan parent link"
            },
            {
                Ask.For("x").RawOption("parent", "wrong0") with
                {
                    Driver = "macvlan",
                },
                NetworkFaultKind.Invalid,
                "invalid subinterface vlan name wrong0, example formatting is eth0.10"
            },
            {
                Ask.For("x").RawOption("parent", "wrong0.7") with
                {
                    Driver = "macvlan",
                },
                NetworkFaultKind.Invalid,
                "failed to create the wrong0.7 sub-interface: the requested parent interface wrong0 was not found on the host"
            },
            {
                Ask.For("x") with
                {
                    Driver = "weave",
                },
                NetworkFaultKind.NotFound,
                "could not find plugin weave in v1 plugin registry: plugin \"weave\" not found"
            },
            { Ask.For("x") with { EnableIPv4 = false }, NetworkFaultKind.Invalid, "IPv4 or IPv6 must be enabled" },
            {
                Ask.For("x").With("10.70.0.0/16"),
                NetworkFaultKind.Forbidden,
                "invalid pool request: Pool overlaps with other one on this address space"
            },
            {
                Ask.For("x").With("10.71.0.0/24").With("10.72.0.0/24"),
                NetworkFaultKind.Forbidden,
                "bridge driver doesn't support multiple subnets"
            },
            {
                Ask.For("x").With("10.71.0.0"),
                NetworkFaultKind.Invalid,
                "invalid network config:\ninvalid subnet 10.71.0.0: invalid CIDR block notation"
            },
            {
                Ask.For("x").With("10.71.0.1/24"),
                NetworkFaultKind.Invalid,
                "invalid network config:\ninvalid subnet 10.71.0.1/24: it should be 10.71.0.0/24"
            },
            {
                Ask.For("x").With("10.71.0.0/24", "10.72.0.0/25", "10.72.0.1"),
                NetworkFaultKind.Invalid,
                "invalid network config:\n* invalid ip-range 10.72.0.0/25: parent subnet 10.71.0.0/24 doesn't contain "
                    + "ip-range\n* invalid gateway 10.72.0.1: parent subnet 10.71.0.0/24 doesn't contain this address"
            },
            {
                Ask.For("x").Option("driver.mtu", "many"),
                NetworkFaultKind.Invalid,
                "invalid value for option com.docker.network.driver.mtu: \"many\""
            },
            {
                Ask.For("x").Option("bridge.enable_icc", "perhaps"),
                NetworkFaultKind.Invalid,
                "invalid value for option com.docker.network.bridge.enable_icc: \"perhaps\""
            },
            {
                Ask.For("x").Option("bridge.name", "a name\"; flush"),
                NetworkFaultKind.Invalid,
                "invalid value for option com.docker.network.bridge.name: \"a name\"; flush\""
            },
        };

    [Theory]
    [MemberData(nameof(Refusals))]
    public async Task Invalid_network_is_refused_without_a_trace(NetworkSpec spec, NetworkFaultKind kind, string message)
    {
        await _net.Bridge.CreateAsync(Ask.For("there").With("10.70.1.0/24"), default);
        var fault = await Assert.ThrowsAsync<NetworkFault>(() => _net.Bridge.CreateAsync(spec, default));
        Assert.Equal((kind, message), (fault.Kind, fault.Message));
        Assert.Single(Directory.GetFiles(_net.Options.StateFolder));
        Assert.Equal(4, _net.Bridge.Records.Count);
    }

    [Fact]
    public async Task Network_takes_its_configuration_from_another()
    {
        await _net.Bridge.CreateAsync(
            Ask.For("plan").With("10.75.0.0/24", range: "10.75.0.128/25").Option("driver.mtu", "1400") with
            {
                ConfigOnly = true,
                Driver = "bridge",
            },
            default
        );
        var held = NetworkLookup.Get(_net.Bridge.Records, "plan");
        Assert.Equal((true, "null"), (held.ConfigOnly, held.Driver));
        var none = await Assert.ThrowsAsync<NetworkFault>(() => _net.Bridge.AttachToAsync("a", "plan"));
        Assert.Equal(NetworkFaultKind.Invalid, none.Kind);

        var taken = await _net.Bridge.CreateAsync(Ask.For("n") with { ConfigFrom = "plan" }, default);
        Assert.Equal(
            ("plan", "10.75.0.0/24", "1400"),
            (taken.ConfigFrom, taken.Pools[0].Subnet.ToString(), taken.Options["com.docker.network.driver.mtu"])
        );
        await _net.RestartAsync();
        Assert.Equal("10.75.0.129", (await _net.Bridge.AttachToAsync("a", "n")).Endpoints[0].Address!.ToString());
        Assert.Equal(
            "configuration network \"plan\" is in use",
            (await Assert.ThrowsAsync<NetworkFault>(() => _net.Bridge.RemoveAsync("plan", default))).Message
        );
        await _net.Bridge.DetachAsync("a", default);
        await _net.Bridge.RemoveAsync("n", default);
        await _net.Bridge.RemoveAsync("plan", default);
        Assert.Empty(Directory.GetFiles(_net.Options.StateFolder));
    }

    public static TheoryData<NetworkSpec, NetworkFaultKind, string> ConfigurationRefusals =>
        new()
        {
            {
                Ask.For("x") with
                {
                    ConfigOnly = true,
                    Internal = true,
                },
                NetworkFaultKind.Forbidden,
                "configuration network can only contain network specific fields. Network operator fields like [ ingress | "
                    + "internal | attachable | scope ] are not supported."
            },
            {
                Ask.For("x") with
                {
                    ConfigOnly = true,
                    ConfigFrom = "plan",
                },
                NetworkFaultKind.Forbidden,
                "a configuration network cannot depend on another configuration network"
            },
            {
                Ask.For("x").With("10.76.0.0/24") with
                {
                    ConfigFrom = "plan",
                },
                NetworkFaultKind.Forbidden,
                "user supplied configurations are not supported if the network depends on a configuration network"
            },
            { Ask.For("x") with { ConfigFrom = "nowhere" }, NetworkFaultKind.NotFound, "configuration network \"nowhere\" not found" },
        };

    [Theory]
    [MemberData(nameof(ConfigurationRefusals))]
    public async Task Invalid_configuration_is_refused(NetworkSpec spec, NetworkFaultKind kind, string message)
    {
        await _net.Bridge.CreateAsync(Ask.For("plan") with { ConfigOnly = true }, default);
        var fault = await Assert.ThrowsAsync<NetworkFault>(() => _net.Bridge.CreateAsync(spec, default));
        Assert.Equal((kind, message), (fault.Kind, fault.Message));
    }

    [Fact]
    public async Task Subnet_of_two_addresses_has_room_for_two_containers_without_a_gateway()
    {
        foreach (
            var (name, option, value, subnet) in new[]
            {
                ("one", "bridge.gateway_mode_ipv4", "isolated", "10.77.0.0/31"),
                ("two", "bridge.inhibit_ipv4", "true", "10.77.0.2/31"),
            }
        )
        {
            var made = await _net.Bridge.CreateAsync(Ask.For(name).With(subnet).Option(option, value) with { Internal = true }, default);
            Assert.Null(made.Pools[0].Gateway);
            await _net.Bridge.AttachToAsync("a" + name, name);
            var b = (await _net.Bridge.AttachToAsync("b" + name, name)).Endpoints[0].Address!.ToString();
            _net.Serve("b" + name, 80);
            Assert.StartsWith("b" + name, _net.Ask("a" + name, b, 80), StringComparison.Ordinal);
            using var route = RouteSocket.In(_net.Host);
            Assert.DoesNotContain(route.Addresses(), address =>
                address.LinkIndex == route.FindLink("br-" + made.Id[..12])!.Index
                && address.Address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork
            );
        }
    }

    [Fact]
    public async Task Link_local_gateway_is_routed_through_its_own_link()
    {
        await _net.Bridge.CreateAsync(Ask.For("one").With("fe80:1234::/64") with { EnableIPv6 = true }, default);
        await _net.Bridge.AttachToAsync("a", "one");
        await _net.RestartAsync();
        using var ns = _net.Open("a");
        using var route = RouteSocket.In(ns);
        Assert.Contains(new Route(null, IPAddress.Parse("fe80:1234::1"), route.FindLink("eth0")!.Index), route.Routes());
    }

    [Fact]
    public async Task Overridden_default_options_are_not_stored()
    {
        var defaults = System
            .Collections.Immutable.ImmutableDictionary<string, string>.Empty.Add(BridgeSettings.IPv4Option, "false")
            .Add(BridgeSettings.IPv6Option, "true");
        _net.Options = _net.Options with { DefaultNetworkOptions = _net.Options.DefaultNetworkOptions.Add("bridge", defaults) };
        await _net.RestartAsync();
        var plain = await _net.Bridge.CreateAsync(Ask.For("plain"), default);
        Assert.Equal(
            (false, true, "false", "true"),
            (plain.EnableIPv4, plain.EnableIPv6, plain.Options[BridgeSettings.IPv4Option], plain.Options[BridgeSettings.IPv6Option])
        );
        Assert.Equal(
            [BridgeSettings.IPv6Option],
            (await _net.Bridge.CreateAsync(Ask.For("own") with { EnableIPv4 = true }, default)).Options.Keys
        );
    }

    [Fact]
    public async Task Networks_are_found_by_id_name_and_unique_id_prefix()
    {
        var one = await _net.Bridge.CreateAsync(Ask.For("one"), default);
        foreach (var term in (string[])[one.Id, "one", one.Id[..20]])
        {
            Assert.Equal(one.Id, NetworkLookup.Get(_net.Bridge.Records, term).Id);
        }

        Assert.Equal("network two not found", Assert.Throws<NetworkFault>(() => NetworkLookup.Get(_net.Bridge.Records, "two")).Message);
        var named = await _net.Bridge.CreateAsync(Ask.For(one.Id[..4]), default);
        Assert.Equal(named.Id, NetworkLookup.Get(_net.Bridge.Records, one.Id[..4]).Id);
    }

    [Fact]
    public async Task Damaged_network_file_is_restored_from_its_spare()
    {
        var one = await _net.Bridge.CreateAsync(Ask.For("one"), default);
        await _net.StopAsync();
        File.WriteAllText(Path.Combine(_net.Options.StateFolder, one.Id + ".json"), "{");
        await _net.RestartAsync();
        Assert.Equal(one.Id, NetworkLookup.Get(_net.Bridge.Records, "one").Id);
    }

    [Fact]
    public async Task Damaged_network_file_is_kept_and_does_not_prevent_the_start()
    {
        await _net.StopAsync();
        File.WriteAllText(Path.Combine(_net.Options.StateFolder, "x.json"), "{");
        await _net.RestartAsync();
        Assert.Equal("{", File.ReadAllText(Assert.Single(Directory.GetFiles(_net.Options.StateFolder, "x.json.damaged-*"))));
    }

    private static System.Collections.Immutable.ImmutableSortedDictionary<string, string> Sorted(string name, string value) =>
        System.Collections.Immutable.ImmutableSortedDictionary<string, string>.Empty.Add(name, value);
}
