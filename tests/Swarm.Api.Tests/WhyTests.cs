using System.Net;
using Swarm.Model;

namespace Swarm.Api.Tests;

public sealed class WhyTests
{
    [Fact]
    public async Task Service_says_why_its_task_is_on_its_node()
    {
        await using var host = await ClusterHost.StartManagerAsync();
        const string spec = """{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"busybox"}}}""";
        await host.PostAsync("/services/create", spec, HttpStatusCode.Created);
        var task = ServiceTasks.Running(host.Store.View.Services.Single(), 1, FakeNode.NodeId);
        await host.CommitAsync(all => all.Create(task with { PlacementReason = new() { Criterion = PlacementCriterion.OnlyNode } }));

        var answer = await host.GetAsync("/services/web/why");

        Assert.Equal(
            """[{"Tasks":["web.1"],"Node":"n1","Text":"web.1 is on n1: there was no other node","Lacks":[],"Remedies":[]}]""",
            answer.GetRawText()
        );
        Assert.Equal(404, (await host.ErrorAsync(HttpMethod.Get, "/services/other/why")).Status);
    }
}
