using System.Net;
using Swarm.Linux;
using Swarm.Networking.Sandboxes;

namespace Swarm.Networking.Tests.Overlay;

/// <summary>A small subnet, whose addresses soon move to containers on other nodes.</summary>
public sealed class ReusedAddressTests : IAsyncLifetime
{
    private Cluster _net = null!;

    public async ValueTask InitializeAsync()
    {
        _net = await Cluster.StartAsync(hosts: 2);
        await _net.RunAsync("h1", "client");
        await _net.RunAsync("h2", "far");
        _net.Serve("h2", "far", 80);
    }

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    /// <summary>An open connection can keep a namespace alive. Here the test does.</summary>
    [Fact]
    public async Task Lingering_namespace_does_not_attract_traffic_to_its_old_address()
    {
        await _net.RunAsync("h1", "ended");
        using var lingering = _net.Open("h1", "ended");
        await _net.Daemon("h1").DetachAsync("ended", default);
        _net.Tables.Replace("ended", "h2", "next");
        await _net.ApplyAsync();
        await _net.AttachAsync("h2", "next");
        _net.Serve("h2", "next", 80);
        Assert.Equal("", Cluster.Ask(lingering, _net.Tables.AddressOf("far"), 80));
        Assert.StartsWith("next ", _net.Ask("h1", "client", _net.Tables.AddressOf("next"), 80));
        Assert.Empty(await _net.Daemon("h1").FaultsAsync(TableMaker.App, default));
    }

    /// <summary>Managers may combine both moves into one table.</summary>
    [Fact]
    public async Task Address_that_moved_away_and_back_is_reached()
    {
        var address = _net.Tables.AddressOf("far");
        await AttachAsFarAsync();
        await _net.Daemon("h1").DetachAsync("between", default);
        Assert.StartsWith("far ", _net.Ask("h1", "client", address, 80));
        Assert.Empty(await _net.Daemon("h1").FaultsAsync(TableMaker.App, default));
    }

    /// <summary>A container may start so late that its task has been replaced.</summary>
    [Fact]
    public async Task Late_container_does_not_attract_traffic_to_an_address_that_moved()
    {
        var address = _net.Tables.AddressOf("far");
        await AttachAsFarAsync();
        _net.Serve("h1", "between", 80);
        Assert.StartsWith("far ", _net.Ask("h1", "client", address, 80));

        _net.Tables.Replace("far", "h1", "between");
        await _net.ApplyAsync();
        Assert.StartsWith("between ", _net.Ask("h1", "client", address, 80));
        Assert.Empty(await _net.Daemon("h1").FaultsAsync(TableMaker.App, default));
    }

    /// <summary>This includes a container whose link was deleted, which only its next start restores.</summary>
    [Fact]
    public async Task Recreated_tunnel_keeps_the_entries_of_local_containers()
    {
        await _net.RunAsync("h1", "near");
        _net.Serve("h1", "near", 80);
        using (var overlay = NetworkNamespace.Open(Path.Combine(_net.RunFolder("h1"), "overlay", "netns")))
        {
            Assert.Equal(
                "",
                Cluster.Shell(
                    overlay,
                    "ip link del $(ip -o link show type veth | grep -o 'sv[0-9a-f]*' | head -1); ip link del vx-appnetwork12"
                )
            );
        }

        await Waiting.UntilAsync("the tunnel is back", () =>
            _net.Ask("h1", "near", _net.Tables.AddressOf("far"), 80).StartsWith("far ", StringComparison.Ordinal)
        );
        _net.Tables.AddService("other");
        await _net.ApplyAsync();
        Assert.Empty(await _net.Daemon("h2").FaultsAsync(TableMaker.App, default));
    }

    private Task AttachAsFarAsync() =>
        _net.Daemon("h1")
            .AttachAsync(
                new SandboxRequest(
                    "between",
                    "between",
                    [new EndpointRequest(TableMaker.App) { Address = At(ipv6: false), Address6 = At(ipv6: true) }],
                    []
                ),
                default
            );

    private IPAddress At(bool ipv6) => IPAddress.Parse(_net.Tables.AddressOf("far", ipv6));
}
