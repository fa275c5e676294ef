using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Operations.Checkups;
using Swarm.Manager.Tests.Control;
using Swarm.Manager.Tests.Operations.Logs;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Tests.Operations.Checkups;

public sealed class ClusterCheckupTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly ScriptedNodeWork _nodes = new();

    [Theory]
    [InlineData(0.5, FindingLevel.Ok, "agrees with the other nodes")]
    [InlineData(-3, FindingLevel.Warning, "3.0 s behind the other nodes")]
    [InlineData(90, FindingLevel.Failure, "90.0 s ahead of the other nodes")]
    public async Task Clock_is_compared_with_the_majority_and_not_with_the_manager(double seconds, FindingLevel level, string text)
    {
        _nodes.Checkup = (node, _) => Answer(offset: 1000 + (node == "a" ? seconds : 0));

        var clocks = await FindAsync("clock", "a", "b", "c");

        Assert.Equal((level, text), (clocks["a"].Level, clocks["a"].Text));
        Assert.Equal([FindingLevel.Ok, FindingLevel.Ok], [clocks["b"].Level, clocks["c"].Level]);
    }

    [Fact]
    public async Task Slow_connection_is_not_taken_for_a_wrong_clock()
    {
        _nodes.Checkup = (node, _) =>
        {
            _time.Advance(TimeSpan.FromSeconds(node == "a" ? 4 : 0));
            return Answer();
        };

        Assert.All((await FindAsync("clock", "a", "b", "c")).Values, finding => Assert.Equal(FindingLevel.Ok, finding.Level));
    }

    [Fact]
    public async Task Node_with_another_version_than_most_is_named()
    {
        _nodes.Checkup = (node, _) => Answer() with { Version = node == "a" ? "1.1.0" : "1.0.0" };

        var versions = await FindAsync("version", "a", "b", "c");

        Assert.Equal(["a"], versions.Where(one => one.Value.Level == FindingLevel.Warning).Select(one => one.Key));
        Assert.Equal("1.1.0, while other nodes have 1.0.0", versions["a"].Text);
    }

    [Fact]
    public async Task Node_that_is_down_fails_once_and_not_for_each_of_its_peers()
    {
        _nodes.Checkup = (node, _) =>
            node switch
            {
                "down" => throw new RpcFault(RpcStatus.Unavailable, "no route"),
                _ => Answer() with { Unconnected = ["down"], Silent = ["down"] },
            };

        var (name, finding) = Assert.Single(await FindAsync("daemon", "a", "b", "down"));

        Assert.Equal(("down", FindingLevel.Failure), (name, finding.Level));
        Assert.Contains("swarm node rm down", finding.Advice, StringComparison.Ordinal);
        Assert.Empty(await FindAsync("network", "a", "b", "down"));
    }

    [Fact]
    public async Task Node_that_only_some_reach_is_not_taken_for_dead()
    {
        _nodes.Checkup = (node, _) =>
            node switch
            {
                "down" => throw new RpcFault(RpcStatus.Unavailable, "no route"),
                _ => Answer() with { Unconnected = node == "a" ? ["down"] : [] },
            };

        Assert.Equal("is reached from b, but not from a", Assert.Single(await FindAsync("network", "a", "b", "down")).Value.Text);
    }

    [Fact]
    public async Task Broken_data_path_is_blamed_on_one_node_and_never_on_one_that_cannot_probe()
    {
        _nodes.Checkup = (node, _) =>
            node switch
            {
                "mute" => Answer(),
                "c" => Answer() with { Silent = ["a", "b", "mute"] },
                _ => Answer() with { Silent = ["c", "mute"] },
            };

        var (name, finding) = Assert.Single(await FindAsync("data path", "a", "b", "c", "mute"));

        Assert.Equal("c", name);
        Assert.EndsWith("between this node and a, b", finding.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Loss_is_blamed_on_its_node_and_not_on_one_whose_test_has_failed_by_chance()
    {
        _nodes.Checkup = (node, _) => Answer() with { Lossy = node == "c" ? ["a", "b"] : ["c"], Unconnected = node == "a" ? ["c"] : [] };

        var (name, finding) = Assert.Single(await FindAsync("network", "a", "b", "c"));

        Assert.Equal(("c", "a tenth or more of the packets are lost between this node and a, b"), (name, finding.Text));
    }

    [Fact]
    public async Task Manager_that_reaches_nobody_does_not_call_the_others_dead()
    {
        _nodes.Checkup = (node, _) =>
            node switch
            {
                "a" => Answer(),
                _ => throw new RpcFault(RpcStatus.Unavailable, "no route"),
            };

        Assert.Empty(await FindAsync("daemon", "a", "b", "down"));
        Assert.StartsWith("reaches no other node (b, down)", (await FindAsync("network", "a", "b", "down"))["a"].Text);
    }

    [Fact]
    public async Task Locked_manager_is_told_from_a_dead_one()
    {
        _nodes.Locked.Add("b");
        _nodes.Checkup = (node, _) =>
            node switch
            {
                "a" => Answer(),
                _ => throw new RpcFault(RpcStatus.Unavailable, "no handshake"),
            };

        var findings = await FindAsync("daemon", "a", "b", "down");

        Assert.Equal("run swarm unlock on b", findings["b"].Advice);
        Assert.StartsWith("start the machine", findings["down"].Advice, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, "^run swarm unlock on m2$")]
    [InlineData(5, "^run swarm unlock on m2, and bring back more than half")]
    public async Task Missing_leader_is_first_brought_back_by_unlocking(int managers, string advice)
    {
        var store = new ScriptedStore(new MemoryStore(_time)) { Leadership = new(null, 1, false) };
        foreach (var name in Enumerable.Range(1, managers).Select(number => $"m{number}"))
        {
            var manager = new Node
            {
                Id = name,
                Role = NodeRole.Manager,
                Description = new() { Hostname = name },
            };
            await store.CommitAsync(new StoreTransaction().Create(manager), default);
        }

        _nodes.Locked.Add("m2");
        _nodes.Checkup = (node, _) =>
            node switch
            {
                "m1" => Answer(),
                _ => throw new RpcFault(RpcStatus.Unavailable, "no handshake"),
            };

        var nodes = await new ClusterCheckup(store, _nodes, _time).RunAsync(default);

        Assert.Matches(advice, nodes[0].Findings.Single(finding => finding.Topic == "leader").Advice);
    }

    [Fact]
    public void Removal_of_a_node_is_not_advised_without_a_leader() =>
        Assert.DoesNotContain(
            "node rm",
            new NodePaths([], [], 0).Silence(new Node(), new(RpcStatus.Unavailable, ""), hasLeader: false).Advice
        );

    private CheckupResponse Answer(double offset = 0) =>
        new() { Started = _time.GetUtcNow().AddSeconds(offset), Finished = _time.GetUtcNow().AddSeconds(offset) };

    private async Task<Dictionary<string, Finding>> FindAsync(string topic, params string[] names)
    {
        var store = new MemoryStore(_time);
        foreach (var name in names)
        {
            var node = new Node
            {
                Id = name,
                Description = new NodeDescription { Hostname = name },
                Status = new NodeStatus { State = name == "down" ? NodeState.Down : NodeState.Ready },
            };
            await store.CommitAsync(new StoreTransaction().Create(node), CancellationToken.None);
        }

        return (await new ClusterCheckup(store, _nodes, _time).RunAsync(CancellationToken.None))
            .SelectMany(node => node.Findings.Where(finding => finding.Topic == topic).Select(finding => (node.Node, finding)))
            .ToDictionary();
    }
}
