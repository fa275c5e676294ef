using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Networking.Netlink;
using Swarm.Networking.Networks;

namespace Swarm.Networking.Tests.Networks;

/// <summary>Cluster networks that every node has for itself.</summary>
public sealed class PerNodeNetworkTests : IAsyncLifetime
{
    private const string Id = "ownnetwork1234567890";

    private Topology _net = null!;

    public async ValueTask InitializeAsync() => _net = await Topology.StartAsync();

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Fact]
    public async Task Per_node_network_exists_from_the_first_task_to_the_last()
    {
        await PlanAsync();
        await ApplyAsync(Table());
        Assert.Equal(("own", "bridge", "plan", true), Known(_net.Bridge.Records[Id]));
        Assert.Equal("10.60.0.2", (await _net.Bridge.AttachToAsync("a", Id)).On(Id)!.Address!.ToString());
        Assert.Equal(
            NetworkFaultKind.Forbidden,
            (await Assert.ThrowsAsync<NetworkFault>(() => _net.Bridge.RemoveAsync("own", default))).Kind
        );

        await _net.StopAsync();
        await _net.RestartAsync();
        Assert.Equal([Id], _net.Bridge.Tables.Keys);
        Assert.Equal("10.60.0.2", _net.Bridge.Sandboxes["a"].On(Id)!.Address!.ToString());
        await _net.Bridge.DetachAsync("a", default);
        await ApplyAsync();
        Assert.DoesNotContain(Id, _net.Bridge.Records.Keys);
        Assert.Null(Link());
    }

    [Fact]
    public async Task Missing_configuration_is_reported_until_it_exists()
    {
        await Assert.ThrowsAsync<NetworkFault>(() => ApplyAsync(Table()));
        Assert.Equal("configuration network \"plan\" not found", _net.Bridge.Unsupported[Id]);
        Assert.Empty(_net.Bridge.Tables);
        await PlanAsync();
        await ApplyAsync(Table());
        Assert.Equal([Id], _net.Bridge.Tables.Keys);
        Assert.Empty(_net.Bridge.Unsupported);
    }

    [Fact]
    public async Task Missing_parent_is_reported()
    {
        var table = Table();
        await Assert.ThrowsAsync<NetworkFault>(() =>
            ApplyAsync(
                table with
                {
                    Network = table.Network with
                    {
                        Driver = new DriverConfig
                        {
                            Name = "macvlan",
                            Options = ImmutableSortedDictionary<string, string>.Empty.Add("parent", "nosuch0"),
                        },
                        ConfigFrom = "",
                    },
                }
            )
        );
        Assert.Contains("nosuch0", _net.Bridge.Unsupported[Id], StringComparison.Ordinal);
        Assert.DoesNotContain(Id, _net.Bridge.Records.Keys);

        // A repair of other links does not create the network either.
        using (var route = RouteSocket.In(_net.Host))
        {
            var bridge = route.FindLink("swarm0")!.Index;
            route.DeleteLink("swarm0");
            await Waiting.UntilAsync("the bridge is made again", () => route.FindLink("swarm0") is { } made && made.Index != bridge);
        }

        await PlanAsync(); // runs after the repair
        Assert.Contains("nosuch0", _net.Bridge.Unsupported[Id], StringComparison.Ordinal);
        await ApplyAsync();
        Assert.Empty(_net.Bridge.Unsupported);
    }

    [Fact]
    public async Task Per_node_network_without_a_table_is_removed_at_the_next_start()
    {
        await PlanAsync();
        await ApplyAsync(Table());
        await _net.StopAsync();
        // The crash was after the table was deleted.
        File.Delete(Directory.GetFiles(_net.Options.RunFolder, Id, SearchOption.AllDirectories).Single());
        await _net.RestartAsync();
        Assert.DoesNotContain(Id, _net.Bridge.Records.Keys);
        Assert.Null(Link());
        await _net.Bridge.RemoveAsync("plan", default); // it is not in use
    }

    private static (string, string, string, bool) Known(NetworkRecord record) =>
        (record.Name, record.Driver, record.ConfigFrom, record.IsOfCluster);

    private Task PlanAsync() => _net.Bridge.CreateAsync(Ask.For("plan").With("10.60.0.0/24") with { ConfigOnly = true }, default);

    private Task ApplyAsync(params NetworkTable[] tables) =>
        _net.Bridge.ApplyAsync("n1", tables.ToImmutableDictionary(table => table.Network.Id), default);

    private Link? Link()
    {
        using var route = RouteSocket.In(_net.Host);
        return route.FindLink("br-" + Id[..12]);
    }

    private static NetworkTable Table() =>
        new()
        {
            Index = 1,
            Network = new Network
            {
                Id = Id,
                Annotations = new Annotations { Name = "own" },
                Driver = new DriverConfig { Name = "bridge" },
                ConfigFrom = "plan",
            },
            Endpoints = ImmutableSortedDictionary<string, Model.NetworkEndpoint>.Empty.Add(
                "t1",
                new Model.NetworkEndpoint { NodeId = "n1", Names = ["web.1"] }
            ),
            Peers = ImmutableSortedDictionary<string, NetworkPeer>.Empty.Add("n1", new NetworkPeer { Address = "192.0.2.1" }),
        };
}
