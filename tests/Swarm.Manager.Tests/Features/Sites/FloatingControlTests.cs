using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Operations.Checkups;
using Swarm.Manager.Tests.Operations.Logs;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Tests.Features.Sites;

/// <summary>Which floating addresses the managers accept, and what they report about them.</summary>
public sealed class FloatingControlTests : IAsyncLifetime
{
    private const string Address = "192.0.2.100";

    private readonly MemoryStore _store = new(TimeProvider.System);
    private readonly ScriptedNodeWork _nodes = new();

    public async ValueTask InitializeAsync()
    {
        Answer(FloatingRole.Standby, FloatingRole.Standby);
        var nodes = new StoreTransaction().Create(NodeOf("a", 1, NodeState.Ready)).Create(NodeOf("b", 2, NodeState.Ready));
        await _store.CommitAsync(nodes.Create(NodeOf("off", 3, NodeState.Down)).Create(new Cluster { Id = "c" }), default);

        static Node NodeOf(string name, int number, NodeState state) =>
            new()
            {
                Id = name,
                Description = new NodeDescription { Hostname = name },
                Status = new NodeStatus { State = state, Address = $"192.0.2.{number}" },
            };
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Theory]
    [InlineData(null, "expected an IP address")]
    [InlineData("shop.test", "expected an IP address")]
    [InlineData("192.0.2.100/24", "without a prefix length")]
    [InlineData("192.0.2.010", "expected an IP address")]
    [InlineData("[2001:db8::1]:80", "expected an IP address")]
    [InlineData("127.0.0.2", "a loopback address")]
    [InlineData("224.0.0.18", "a multicast address")]
    [InlineData("ff02::12", "a multicast address")]
    [InlineData("fe80::1", "a link-local address")]
    [InlineData("::ffff:192.0.2.100", "an IPv4-mapped address")]
    [InlineData("0.0.0.0", "a reserved address")]
    [InlineData("192.0.2.3", "the own address of node off")]
    public Task Invalid_address_is_refused_with_its_reason(string? address, string reason) => RefusedAsync(address, reason);

    [Theory]
    [InlineData(FloatingRole.Standby, FloatingRole.Conflict, "192.0.2.100 is the reason of node b")]
    [InlineData(FloatingRole.Unable, FloatingRole.Unable, "no node can hold the floating address 192.0.2.100 (a: reason; b: reason)")]
    public Task Address_that_does_not_fit_the_networks_of_the_nodes_is_refused(FloatingRole a, FloatingRole b, string reason)
    {
        Answer(a, b);
        return RefusedAsync(Address, reason);
    }

    [Theory]
    [InlineData(NodeAvailability.Active, true)]
    [InlineData(NodeAvailability.Pause, true)]
    [InlineData(NodeAvailability.Drain, false)]
    public async Task Drained_node_leaves_the_front_only_if_a_live_node_stays(NodeAvailability other, bool leaves)
    {
        await SetAsync(Address);
        var (a, b) = (_store.View.Nodes.Find("a")!, _store.View.Nodes.Find("b")!);
        var drain = new StoreTransaction().Update(a with { Spec = new() { Availability = NodeAvailability.Drain } });
        await _store.CommitAsync(drain.Update(b with { Spec = new() { Availability = other } }), default);

        var configuration = SiteCatalog.ConfigurationOf(_store.View);

        Assert.Equal((leaves, false), (configuration.IsOutOfFront("a"), configuration.IsOutOfFront("b")));
    }

    [Fact]
    public async Task Addresses_reach_nodes_without_a_site_and_survive_an_update_that_does_not_name_them()
    {
        await SetAsync(Address, "2001:DB8:0::1", "2001:db8::1");
        await new ProxyControl(_store, TimeProvider.System).UpdateAsync(
            new ClusterProxy { HttpPort = 8080 },
            floating: null,
            trusted: null,
            default
        );
        Assert.Equal<string>([Address, "2001:db8::1"], SiteCatalog.ConfigurationOf(_store.View).FloatingAddresses);

        // An address that is set already does not keep another from being removed.
        Answer(FloatingRole.Conflict, FloatingRole.Unable);
        await SetAsync(Address);
        await SetAsync();
        Assert.Same(ProxyConfiguration.Empty, SiteCatalog.ConfigurationOf(_store.View));
    }

    [Theory]
    [InlineData(FloatingRole.Standby, FloatingRole.Holder, "b", FindingLevel.Ok, "holds 192.0.2.100")]
    [InlineData(FloatingRole.Holder, FloatingRole.Unable, "a", FindingLevel.Warning, "only a can hold 192.0.2.100 (b: reason)")]
    [InlineData(FloatingRole.Holder, null, "a", FindingLevel.Warning, "only a can hold 192.0.2.100 (b: no answer)")]
    [InlineData(FloatingRole.Holder, FloatingRole.Holder, "a", FindingLevel.Failure, "a, b all hold 192.0.2.100")]
    [InlineData(FloatingRole.Unable, FloatingRole.Unable, "a", FindingLevel.Failure, "no node can hold")]
    public async Task Doctor_says_whether_the_address_survives_a_lost_node(
        FloatingRole a,
        FloatingRole? b,
        string node,
        FindingLevel level,
        string text
    )
    {
        await SetAsync(Address);
        Answer(a, b);
        var nodes = await new ClusterCheckup(_store, _nodes, TimeProvider.System).RunAsync(default);
        var found = Assert.Single(nodes.SelectMany(one => one.Findings.Select(finding => (one.Node, finding))), one =>
            one.finding.Topic == "floating address"
        );
        Assert.Equal((node, level), (found.Node, found.finding.Level));
        Assert.StartsWith(text, found.finding.Text);
    }

    [Fact]
    public async Task Address_of_another_machine_is_refused_and_reported_if_it_appears_there_later()
    {
        await SetAsync(Address);
        _nodes.Floating = _ => new FloatingState { Role = FloatingRole.Standby, IsElsewhere = true };
        await RefusedAsync("192.0.2.101", "another machine has 192.0.2.101");
        _nodes.Floating = node => new FloatingState { Role = node == "a" ? FloatingRole.Holder : FloatingRole.Standby, IsElsewhere = true };
        var status = await new FloatingControl(_store, _nodes, TimeProvider.System).StatusAsync(_store.View, default);
        Assert.Contains("another machine has it too: if that is a node which is cut off", status[0].Problem);
    }

    /// <summary>A node without a role does not answer.</summary>
    private void Answer(FloatingRole a, FloatingRole? b) =>
        _nodes.Floating = node => new FloatingState
        {
            Role = (node == "a" ? a : b) ?? throw new RpcFault(RpcStatus.Unavailable, "no route"),
            Reason = "reason",
        };

    private async Task SetAsync(params string?[] addresses)
    {
        var floating = await new FloatingControl(_store, _nodes, TimeProvider.System).CheckAsync(addresses, default);
        await new ProxyControl(_store, TimeProvider.System).UpdateAsync(new ClusterProxy(), floating, trusted: null, default);
    }

    private async Task RefusedAsync(string? address, string reason)
    {
        var refusal = await Assert.ThrowsAsync<ControlException>(() => SetAsync([address]));
        Assert.Equal(400, refusal.Status);
        Assert.Contains(reason, refusal.Message);
    }
}
