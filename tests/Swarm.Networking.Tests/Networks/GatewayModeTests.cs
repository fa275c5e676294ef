using System.Net;
using Swarm.Networking.Netlink;
using Swarm.Networking.Networks;
using Swarm.Networking.Ports;
using Swarm.Networking.Sandboxes;

namespace Swarm.Networking.Tests.Networks;

/// <summary>What another machine with a route to the containers can reach in each of Docker's gateway modes.</summary>
public sealed class GatewayModeTests : IAsyncLifetime
{
    private const string Container = "10.60.0.2",
        Container6 = "fd60::2";

    private Topology _net = null!;

    public async ValueTask InitializeAsync()
    {
        _net = await Topology.StartAsync();
        using var host = RouteSocket.In(_net.Host);
        using var outside = RouteSocket.In(_net.Outside);
        host.AddAddress("up0", IPAddress.Parse("2001:db8::1"), 64);
        outside.AddAddress("up0", IPAddress.Parse("2001:db8::2"), 64);
        outside.AddRoute(IPNetwork.Parse("10.60.0.0/24"), IPAddress.Parse(Topology.HostAddress), 0);
        outside.AddRoute(IPNetwork.Parse("fd60::/64"), IPAddress.Parse("2001:db8::1"), 0);
        _net.Serve(_net.Outside, 7000, "outside");
    }

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Theory]
    [InlineData("nat", "", "", "web 192.0.2.2", "outside 192.0.2.1")]
    [InlineData("nat-unprotected", "web 192.0.2.2", "web 192.0.2.2", "web 192.0.2.2", "outside 192.0.2.1")]
    [InlineData("routed", "web 192.0.2.2", "", "", "outside " + Container)]
    public async Task Gateway_mode_determines_which_ports_can_be_reached(
        string mode,
        string published,
        string unpublished,
        string byHost,
        string outwards
    )
    {
        await MakeAsync(Ask.For("n").With("10.60.0.0/24").Option("bridge.gateway_mode_ipv4", mode));
        Assert.Equal(published, Topology.Ask(_net.Outside, Container, 80));
        Assert.Equal(unpublished, Topology.Ask(_net.Outside, Container, 81));
        Assert.Equal(byHost, Topology.Ask(_net.Outside, Topology.HostAddress, 8080));
        Assert.Equal(outwards, _net.Ask("web", Topology.OutsideAddress, 7000));

        await _net.Bridge.DetachAsync("web", default);
        Assert.DoesNotContain(Container, _net.Nft("list", "ruleset"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("up0", false, "web 192.0.2.2")]
    [InlineData("other0:up0", false, "web 192.0.2.2")]
    [InlineData("other0", false, "")]
    [InlineData("", true, "web 192.0.2.2")]
    public async Task Published_ports_are_reached_directly_from_trusted_links(string trusted, bool direct, string published)
    {
        _net.Options = _net.Options with { RoutesDirectly = direct };
        await _net.RestartAsync();
        await MakeAsync(Ask.For("n").With("10.60.0.0/24").Option("bridge.trusted_host_interfaces", trusted));
        Assert.Equal(published, Topology.Ask(_net.Outside, Container, 80));
        Assert.Equal("", Topology.Ask(_net.Outside, Container, 81));
        Assert.Equal("web 192.0.2.2", Topology.Ask(_net.Outside, Topology.HostAddress, 8080));
    }

    [Fact]
    public async Task Outgoing_connections_use_the_configured_source_address()
    {
        await MakeAsync(Ask.For("n").With("10.60.0.0/24").Option("host_ipv4", Topology.SecondHostAddress));
        Assert.Equal("outside " + Topology.SecondHostAddress, _net.Ask("web", Topology.OutsideAddress, 7000));
    }

    [Fact]
    public async Task Each_family_keeps_its_own_gateway_mode_after_a_restart()
    {
        await MakeAsync(
            Ask.For("n").With("10.60.0.0/24").With("fd60::/64").Option("bridge.gateway_mode_ipv6", "routed") with
            {
                EnableIPv6 = true,
            }
        );
        foreach (var _ in (int[])[1, 2])
        {
            Assert.Equal("", Topology.Ask(_net.Outside, Container, 80));
            Assert.Equal("web 192.0.2.2", Topology.Ask(_net.Outside, Topology.HostAddress, 8080));
            Assert.Contains(" 0% packet loss", Overlay.Cluster.Shell(_net.Outside, $"ping -c1 -W2 {Container6}"));
            Assert.Contains("1 received", Overlay.Cluster.Shell(_net.Outside, $"ping -c1 -W2 {Container6}"));
            Assert.Equal(
                "100% packet loss",
                Overlay.Cluster.Shell(_net.Outside, $"ping -c1 -W1 {Container} | grep -o '100% packet loss'").Trim()
            );
            Assert.StartsWith("web", Topology.Ask(_net.Outside, $"[{Container6}]", 80));
            Assert.Equal("", Topology.Ask(_net.Outside, $"[{Container6}]", 81));
            await _net.RestartAsync();
        }
    }

    [Fact]
    public async Task Isolated_network_has_no_address_on_the_host()
    {
        var refused = await Assert.ThrowsAsync<NetworkFault>(() =>
            _net.Bridge.CreateAsync(Ask.For("n").Option("bridge.gateway_mode_ipv4", "isolated"), default)
        );
        Assert.Equal(
            (NetworkFaultKind.Invalid, "gateway mode 'isolated' can only be used for an internal network"),
            (refused.Kind, refused.Message)
        );

        var made = await MakeAsync(
            Ask.For("n").With("10.60.0.0/24").Option("bridge.gateway_mode_ipv4", "isolated") with
            {
                Internal = true,
            }
        );
        await _net.Bridge.AttachToAsync("near", "n");
        Assert.DoesNotContain("10.60.0", Overlay.Cluster.Shell(_net.Host, $"ip addr show br-{made.Id[..12]}"));
        var address = _net.Bridge.Sandboxes["web"].Endpoints[0].Address!.ToString();
        Assert.StartsWith("web", _net.Ask("near", address, 80));
        Assert.Equal("", Topology.Ask(_net.Host, address, 80));
    }

    [Fact]
    public async Task Unknown_mode_is_refused()
    {
        var refused = await Assert.ThrowsAsync<NetworkFault>(() =>
            _net.Bridge.CreateAsync(Ask.For("n").Option("bridge.gateway_mode_ipv4", "bent"), default)
        );
        Assert.Equal("unknown gateway mode bent", refused.Message);
    }

    private async Task<NetworkRecord> MakeAsync(NetworkSpec spec)
    {
        var made = await _net.Bridge.CreateAsync(spec, default);
        await _net.Bridge.AttachAsync(
            new SandboxRequest("web", "web", [new EndpointRequest("n")], [new PortMapping("tcp", 80, null, 8080)]),
            default
        );
        _net.Serve("web", 80);
        _net.Serve("web", 81);
        if (made.EnableIPv6)
        {
            using var ns = _net.Open("web");
            _net.Serve6(ns, 80, "web");
            _net.Serve6(ns, 81, "web");
        }

        return made;
    }
}
