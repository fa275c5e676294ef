using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Networking.Tests.Overlay;

public sealed class OverlayConditionTests : IAsyncLifetime
{
    private Cluster _net = null!;

    private ConditionBoard Board => _net.Conditions["h1"];

    public async ValueTask InitializeAsync() => _net = await Cluster.StartAsync(hosts: 1);

    public async ValueTask DisposeAsync() => await _net.DisposeAsync();

    [Theory]
    [InlineData("swarm_ingress_swarm0")]
    [InlineData("swarm_swarm0")]
    public async Task Removed_rules_are_reported_for_a_minute(string table)
    {
        _net.Tables.AddService("web", new PortConfig { PublishedPort = 8080, TargetPort = 80 });
        await _net.RunAsync("h1", "web-1", "web");
        Assert.Empty(Reported());

        Run($"nft delete table inet {table}");
        await Waiting.UntilAsync("the table is restored", () => Cluster.Shell(_net.Hosts["h1"], "nft list tables").Contains(table));
        var condition = Assert.Single(Reported());
        Assert.Equal(("firewall", "warning"), (condition.Topic, condition.Level));

        _net.ConditionTime.Advance(ConditionBoard.IncidentTime);
        Assert.Empty(Board.Current);
    }

    [Theory]
    [InlineData("ip link set docker_gwbridge down")]
    [InlineData("ip address flush docker_gwbridge")]
    public async Task Bridge_that_another_program_broke_is_restored_and_reported(string command)
    {
        await _net.RunAsync("h1", "client");

        Run(command);

        await Waiting.UntilAsync("it is up", () => Cluster.Shell(_net.Hosts["h1"], "ip -4 address show docker_gwbridge up").Length > 0);
        Assert.Equal([("bridge", "docker_gwbridge")], Reported().Select(condition => (condition.Topic, condition.Subject)));
    }

    [Fact]
    public async Task Network_that_cannot_be_set_up_is_reported_until_the_cause_is_gone()
    {
        await FailAppNetworkAsync();
        Run("ip link delete other0");
        await Waiting.UntilAsync("it is cleared", () => Board.Current.IsEmpty);
        await _net.RunAsync("h1", "client");
    }

    [Fact]
    public async Task Network_that_cannot_be_set_up_is_reported_until_it_is_removed()
    {
        await FailAppNetworkAsync();
        await _net.Daemon("h1").ApplyAsync("h1", _net.Tables.Now().Remove(TableMaker.App), default);
        Assert.Empty(Reported());
    }

    /// <summary>Gives the VXLAN identifier of the app network to a link of another program.</summary>
    private async Task FailAppNetworkAsync()
    {
        var tables = _net.Tables.Now();
        var app = tables[TableMaker.App];
        await _net.Daemon("h1").ApplyAsync("h1", tables.Remove(TableMaker.App), default);
        Run($"ip link add other0 type vxlan id {app.Network.Vni} dstport {app.DataPathPort}");
        await Assert.ThrowsAsync<NetworkFault>(() => _net.ApplyAsync());

        var condition = Assert.Single(Reported());
        Assert.Equal(("network", "app", "failure"), (condition.Topic, condition.Subject, condition.Level));
        Assert.Contains($"VXLAN identifier {app.Network.Vni} is already used", condition.Message, StringComparison.Ordinal);
    }

    private ImmutableArray<Condition> Reported()
    {
        _net.ConditionTime.Advance(ConditionBoard.Delay);
        return Board.Current;
    }

    private void Run(string command) => Assert.Equal("", Cluster.Shell(_net.Hosts["h1"], command));
}
