using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Operations.Checkups;
using Swarm.Manager.Tests.Operations.Logs;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Tests.Control;

public sealed class NamesakesTests
{
    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(NodeRole.Worker, "swarm node rm old")]
    [InlineData(NodeRole.Manager, "swarm node demote old && swarm node rm old")]
    public async Task Error_names_both_records_and_the_removal_of_the_dead_one(NodeRole role, string command)
    {
        var store = await StoreAsync(Server("old", NodeState.Down) with { Spec = new() { Role = role } }, Server("new", NodeState.Ready));

        Assert.Equal(
            "node web is ambiguous (2 matches found): old is down, new is ready. "
                + $"Use an id, or remove the dead record if its machine will not return: {command}",
            ErrorOf(store)
        );
    }

    [Theory]
    [InlineData(NodeState.Ready)]
    [InlineData(NodeState.Down)]
    public async Task No_removal_is_advised_for_records_in_the_same_state(NodeState state) =>
        Assert.EndsWith("Use an id", ErrorOf(await StoreAsync(Server("old", state), Server("new", state))), StringComparison.Ordinal);

    [Theory]
    [InlineData("east", "zone=east", "")]
    [InlineData("east", "zone=east", "10.0.0.9")]
    [InlineData("it's $far", @"'zone=it'\''s $far'", "")]
    [InlineData("a\n'", @"$'zone=a\012\047'", "")]
    public async Task Missing_labels_are_added_before_each_advised_removal(string zone, string word, string newAddress)
    {
        var heir = Server("new", NodeState.Ready, ("disk", "ssd"));
        var store = await StoreAsync(
            Server("old", NodeState.Down, ("disk", "hdd"), ("zone", zone)),
            heir with
            {
                Status = heir.Status with { Address = newAddress },
            }
        );
        var work = new ScriptedNodeWork
        {
            Checkup = (node, _) =>
                node switch
                {
                    "old" => throw new RpcFault(RpcStatus.Unavailable, "no route"),
                    _ => new CheckupResponse(),
                },
        };

        var findings = (await new ClusterCheckup(store, work, _time).RunAsync(default)).SelectMany(node => node.Findings).ToList();

        var labels = Assert.Single(findings, finding => finding.Topic == "labels");
        Assert.EndsWith($": {word}", labels.Text, StringComparison.Ordinal);
        Assert.Equal($"swarm node update --label-add {word} new", labels.Advice);
        Assert.All([ErrorOf(store), findings.Single(finding => finding.Topic == "daemon").Advice], advice =>
            Assert.EndsWith($"{labels.Advice} && swarm node rm old", advice, StringComparison.Ordinal)
        );
    }

    private static string ErrorOf(MemoryStore store) => Assert.Throws<ControlException>(() => store.View.Node("web")).Message;

    private static Node Server(string id, NodeState state, params (string Key, string Value)[] labels) =>
        new()
        {
            Id = id,
            Description = new() { Hostname = "web" },
            Status = new() { State = state },
            Spec = new() { Annotations = new() { Labels = new Annotations().Labels.AddRange(labels.ToDictionary()) } },
        };

    private async Task<MemoryStore> StoreAsync(params Node[] nodes)
    {
        var store = new MemoryStore(_time);
        foreach (var node in nodes)
        {
            await store.CommitAsync(new StoreTransaction().Create(node), default);
            _time.Advance(TimeSpan.FromHours(1));
        }

        return store;
    }
}
