using System.Collections.Immutable;
using System.Net;
using Swarm.Networking.Netlink;
using Swarm.Networking.Ports;
using Swarm.Networking.Sandboxes;

namespace Swarm.Networking.Tests.Networks;

/// <summary>Real connections within and between user networks.</summary>
public sealed class SeparationTests : IAsyncLifetime
{
    private Topology _net = null!;

    public async ValueTask InitializeAsync()
    {
        _net = await Topology.StartAsync();
        await _net.Bridge.CreateAsync(Ask.For("one").With("10.50.0.0/24"), default);
        await _net.Bridge.CreateAsync(Ask.For("two").With("10.51.0.0/24").With("fd51::/64") with { EnableIPv6 = true }, default);
        await _net.Bridge.CreateAsync(Ask.For("closed").With("10.52.0.0/24") with { Internal = true }, default);
        await _net.Bridge.CreateAsync(Ask.For("shy").With("10.53.0.0/24").Option("bridge.enable_icc", "false"), default);
    }

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Fact]
    public async Task Containers_on_different_networks_reach_only_published_ports()
    {
        await AttachAsync("web", ["one"], new PortMapping("tcp", 80, null, 8080));
        await _net.Bridge.AttachToAsync("other", "two");
        await _net.Bridge.AttachToAsync("near", "one");
        _net.Serve("web", 80);
        Assert.StartsWith("web", _net.Ask("near", "10.50.0.2", 80), StringComparison.Ordinal);
        Assert.Equal("", _net.Ask("other", "10.50.0.2", 80));
        Assert.StartsWith("web", _net.Ask("other", Topology.HostAddress, 8080), StringComparison.Ordinal);
        await _net.Bridge.ConnectAsync("other", new EndpointRequest("one"), default);
        Assert.StartsWith("web", _net.Ask("other", "10.50.0.2", 80), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Internal_network_has_no_external_access_and_no_published_ports()
    {
        var sandbox = await AttachAsync("in", ["closed"], new PortMapping("tcp", 80, null, 8080));
        await _net.Bridge.AttachToAsync("in2", "closed");
        _net.Serve("in", 80);
        _net.Serve(_net.Outside, 7000, "outside");
        Assert.Empty(sandbox.Ports);
        Assert.Null(sandbox.Endpoints[0].Gateway);
        Assert.Equal("", _net.Ask("in", Topology.OutsideAddress, 7000));
        Assert.StartsWith("in", _net.Ask("in2", "10.52.0.2", 80), StringComparison.Ordinal);

        // Adding a route inside the container does not help.
        using var ns = _net.Open("in");
        using var route = RouteSocket.In(ns);
        route.AddRoute(null, IPAddress.Parse("10.52.0.1"), 0);
        Assert.Equal("", _net.Ask("in", Topology.OutsideAddress, 7000));
    }

    [Fact]
    public async Task Ports_are_published_only_while_connected_to_a_network_with_a_gateway()
    {
        await AttachAsync("web", ["closed"], new PortMapping("tcp", 80, null, 8080));
        _net.Serve("web", 80);
        var connected = await _net.Bridge.ConnectAsync("web", new EndpointRequest("one"), default);
        Assert.All(connected.Ports, port => Assert.Equal(8080, port.HostPort));
        Assert.Equal([IPAddress.Any, IPAddress.IPv6Any], connected.Ports.Select(port => port.HostAddress));
        Assert.StartsWith("web", Topology.Ask(_net.Outside, Topology.HostAddress, 8080), StringComparison.Ordinal);
        var left = await _net.Bridge.DisconnectAsync("web", connected.Endpoints[1].NetworkId, default);
        Assert.Empty(left.Ports);
        Assert.Equal("", Topology.Ask(_net.Outside, Topology.HostAddress, 8080));
        Assert.DoesNotContain("8080", _net.Nft("list", "ruleset"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Containers_without_icc_reach_other_machines_but_not_each_other()
    {
        await AttachAsync("web", ["shy"], new PortMapping("tcp", 80, null, 8080));
        await _net.Bridge.AttachToAsync("asker", "shy");
        _net.Serve("web", 80);
        _net.Serve(_net.Outside, 7000, "outside");
        Assert.Equal("", _net.Ask("asker", "10.53.0.2", 80));
        Assert.StartsWith("outside", _net.Ask("asker", Topology.OutsideAddress, 7000), StringComparison.Ordinal);
        Assert.StartsWith("web", _net.Ask("asker", Topology.HostAddress, 8080), StringComparison.Ordinal);
        Assert.StartsWith("web", Topology.Ask(_net.Host, "10.53.0.2", 80), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Default_route_uses_the_highest_gateway_priority_then_the_first_name()
    {
        _net.Serve(_net.Outside, 7000, "outside");
        await _net.Bridge.CreateAsync(Ask.For("three").With("10.54.0.0/24"), default);
        await _net.Bridge.AttachToAsync("a", "three", "one");
        Assert.Equal("10.50.0.1", WayOut("a"));
        await _net.Bridge.AttachAsync(
            new SandboxRequest("b", "b", [new EndpointRequest("one"), new EndpointRequest("three") { GatewayPriority = 1 }], []),
            default
        );
        Assert.Equal("10.54.0.1", WayOut("b"));
        Assert.StartsWith("outside", _net.Ask("b", Topology.OutsideAddress, 7000), StringComparison.Ordinal);
        var one = _net.Bridge.Sandboxes["a"].Endpoints[1];
        await _net.Bridge.DisconnectAsync("a", one.NetworkId, default);
        Assert.Equal("10.54.0.1", WayOut("a"));
        await _net.Bridge.ConnectAsync("a", new EndpointRequest("one"), default);
        Assert.Equal("10.50.0.1", WayOut("a"));
    }

    [Fact]
    public async Task IPv6_works_between_containers_and_for_published_ports()
    {
        using (var host = RouteSocket.In(_net.Host))
        using (var outside = RouteSocket.In(_net.Outside))
        {
            host.AddAddress("up0", IPAddress.Parse("2001:db8::1"), 64);
            outside.AddAddress("up0", IPAddress.Parse("2001:db8::2"), 64);
        }

        var sandbox = await AttachAsync(
            "web",
            ["two"],
            new PortMapping("tcp", 80, null, 8080),
            new PortMapping("tcp", 81, IPAddress.Parse("2001:db8::1"), 8081)
        );
        await _net.Bridge.AttachToAsync("asker", "two");
        Assert.Equal(
            ["0.0.0.0:8080", "[::]:8080", "[2001:db8::1]:8081"],
            sandbox.Ports.Select(port => new IPEndPoint(port.HostAddress!, port.HostPort).ToString())
        );
        await using var web = await Echo.ServeAsync(_net, "web", 80);
        await using var other = await Echo.ServeAsync(_net, "web", 81);
        Assert.True(await Echo.AnswersAsync(_net, "asker", "fd51::2", 80));
        Assert.True(await Echo.AnswersAsync(_net.Outside, "2001:db8::1", 8080));
        Assert.True(await Echo.AnswersAsync(_net.Outside, "2001:db8::1", 8081));
        Assert.True(await Echo.AnswersAsync(_net.Outside, Topology.HostAddress, 8080));
        Assert.True(await Echo.AnswersAsync(_net.Host, "2001:db8::1", 8080));
        Assert.False(await Echo.AnswersAsync(_net.Outside, Topology.HostAddress, 8081));
        Assert.True(await Echo.AnswersAsync(_net.Host, "::1", 8080));
        Assert.True(await Echo.AnswersAsync(_net.Host, "127.0.0.1", 8080));
    }

    [Fact]
    public async Task Requested_addresses_are_unique_and_the_last_one_is_reused()
    {
        var request = new EndpointRequest("two")
        {
            Address = IPAddress.Parse("10.51.0.77"),
            Address6 = IPAddress.Parse("fd51::77"),
            Mac = "02:00:00:00:00:07",
        };
        var endpoint = (await _net.Bridge.AttachAsync(new SandboxRequest("a", "a", [request], []), default)).Endpoints[0];
        Assert.Equal(
            ("10.51.0.77", "fd51::77", "02:00:00:00:00:07"),
            (endpoint.Address!.ToString(), endpoint.Address6!.ToString(), endpoint.MacText)
        );
        var taken = await Assert.ThrowsAsync<NetworkFault>(() =>
            _net.Bridge.AttachAsync(new SandboxRequest("b", "b", [request], []), default)
        );
        Assert.Equal((NetworkFaultKind.Forbidden, "Address already in use"), (taken.Kind, taken.Message));
        Assert.Equal(["a"], _net.Bridge.Sandboxes.Keys);

        var first = (await _net.Bridge.AttachToAsync("c", "one")).Endpoints[0].Address;
        await _net.Bridge.DetachAsync("c", default);
        Assert.NotEqual(first, (await _net.Bridge.AttachToAsync("d", "one")).Endpoints[0].Address);
        Assert.Equal(first, (await _net.Bridge.AttachToAsync("c", "one")).Endpoints[0].Address);
    }

    [Fact]
    public async Task Port_range_yields_the_first_free_port_and_0_a_random_one()
    {
        var range = new PortMapping("tcp", 80, null, 9000) { LastHostPort = 9002 };
        _net.Serve(_net.Host, 9000, "other");
        Assert.Equal(9001, (await AttachAsync("a", ["one"], range)).Ports[0].HostPort);
        Assert.Equal(9002, (await AttachAsync("b", ["one"], range)).Ports[0].HostPort);
        await Assert.ThrowsAsync<NetworkFault>(() => AttachAsync("c", ["one"], range));
        var random = (await AttachAsync("d", ["two"], new PortMapping("udp", 53, null, 0))).Ports;
        Assert.Equal([IPAddress.Any, IPAddress.IPv6Any], random.Select(port => port.HostAddress));
        Assert.Equal(random[0].HostPort, random[1].HostPort);
    }

    [Fact]
    public async Task Ports_are_published_on_the_networks_host_binding()
    {
        await _net.Bridge.CreateAsync(Ask.For("bound").Option("bridge.host_binding_ipv4", "127.0.0.1"), default);
        await AttachAsync("web", ["bound"], new PortMapping("tcp", 80, null, 8080));
        _net.Serve("web", 80);
        Assert.StartsWith("web", Topology.Ask(_net.Host, "127.0.0.1", 8080), StringComparison.Ordinal);
        Assert.Equal("", Topology.Ask(_net.Outside, Topology.HostAddress, 8080));
    }

    [Fact]
    public async Task Failed_connect_does_not_change_the_container()
    {
        await _net.Bridge.AttachToAsync("a", "one");
        await AttachAsync("b", ["closed"], new PortMapping("tcp", 80, null, 8080));
        _net.Serve(_net.Host, 8080, "other");
        await Assert.ThrowsAsync<NetworkFault>(() => _net.Bridge.ConnectAsync("b", new EndpointRequest("one"), default));
        Assert.Single(_net.Bridge.Sandboxes["b"].Endpoints);
        using (var ns = _net.Open("b"))
        using (var route = RouteSocket.In(ns))
        {
            Assert.Equal(["lo", "eth0"], route.Links().Select(link => link.Name));
        }

        var again = await Assert.ThrowsAsync<NetworkFault>(() => _net.Bridge.ConnectAsync("a", new EndpointRequest("one"), default));
        Assert.Equal("endpoint with name a already exists in network one", again.Message);
    }

    private string WayOut(string container)
    {
        using var ns = _net.Open(container);
        using var route = RouteSocket.In(ns);
        return Assert.Single(route.Routes(), found => found.Destination is null).Gateway!.ToString();
    }

    private Task<ContainerSandbox> AttachAsync(string id, string[] networks, params ImmutableArray<PortMapping> ports) =>
        _net.Bridge.AttachAsync(
            new SandboxRequest(id, id, [.. networks.Select(network => new EndpointRequest(network) { Names = [id] })], ports),
            default
        );
}
