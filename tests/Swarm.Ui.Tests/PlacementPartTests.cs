using Swarm.Model;
using Swarm.Store;

namespace Swarm.Ui.Tests;

public sealed class PlacementPartTests
{
    [Fact]
    public async Task Page_of_a_service_says_what_a_node_lacks_and_what_would_help()
    {
        var page = new PageRig();
        var spec = new ServiceSpec { Task = new() { Container = new() { Image = "app" } } };
        await page.Services.CreateAsync(spec with { Annotations = new() { Name = "web" } }, CancellationToken.None);
        var node = new Node
        {
            Id = "node1",
            Description = new() { Hostname = "w1" },
            Spec = new() { Availability = NodeAvailability.Pause },
            Status = new() { State = NodeState.Ready },
        };
        var task = new SwarmTask
        {
            Id = "task1",
            ServiceId = page.Store.View.Services.Single().Id,
            ServiceName = "web",
            Slot = 1,
            DesiredState = TaskState.Running,
            Status = new()
            {
                State = TaskState.Pending,
                Obstacle = TaskObstacle.NoNode,
                Error = "no suitable node",
            },
        };
        await page.Store.CommitAsync(new StoreTransaction().Create(node).Create(task), CancellationToken.None);

        await page.Plans.Turn.WaitAsync(CancellationToken.None);
        var (_, busy) = await page.SendAsync(page.Tokens, "services/web");
        page.Plans.Turn.Release();
        var (_, text) = await page.SendAsync(page.Tokens, "services/web");

        Assert.Contains("The manager is busy with another plan", busy);
        Assert.Contains("web.1 waits: no suitable node<div>w1: paused</div>", text);
        Assert.Contains("A task would fit on w1 if you run `swarm node update --availability active w1`", text);
    }
}
