using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Operations.Checkups;
using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Tests.Operations.Checkups;

public sealed class PortTrialsTests
{
    [Theory]
    [InlineData(PortResult.Works, false, FindingLevel.Ok, "a reaches 8080/tcp")]
    [InlineData(PortResult.Silent, false, FindingLevel.Warning, "8080/tcp does not answer a")]
    [InlineData(PortResult.Silent, true, FindingLevel.Ok, "opens it with: ufw allow 8080/tcp")]
    [InlineData(PortResult.Stalls, true, FindingLevel.Failure, "open, but carry nothing")]
    public async Task Port_of_a_node_is_judged_by_its_neighbour(PortResult result, bool hasFirewall, FindingLevel level, string text)
    {
        var store = new MemoryStore(new FakeTimeProvider());
        var port = new PortConfig { TargetPort = 80, PublishedPort = 8080 };
        var service = new Service
        {
            Id = "web",
            Endpoint = new() { Ports = [port] },
            EarlierPorts = [],
        };
        var task = new SwarmTask
        {
            Id = "task",
            ServiceId = "web",
            Status = new() { State = TaskState.Running },
        };
        await store.CommitAsync(new StoreTransaction().Create(service).Create(task), default);
        var client = new Node
        {
            Id = "a",
            Description = new() { Hostname = "a" },
        };
        var server = new Node
        {
            Id = "b",
            Description = new() { Firewall = hasFirewall ? new() { Kind = FirewallKind.Ufw } : null },
            Status = new() { Address = "2001:db8::2" },
        };
        var trials = new PortTrials(store.View, [client, server]);

        var finding = Assert.Single(trials.Judge(server, node => node == client ? result : PortResult.NotTried));

        Assert.Equal(("[2001:db8::2]:8080", level), (trials.AddressFor(client), finding.Level));
        Assert.Contains(text, finding.Text);
    }
}
