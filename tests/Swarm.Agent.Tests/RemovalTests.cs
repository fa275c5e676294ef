using Swarm.Model;
using Swarm.Rpc;

namespace Swarm.Agent.Tests;

public sealed class RemovalTests
{
    [Fact]
    public async Task Node_that_returns_after_its_removal_stops_all_tasks_and_keeps_their_containers()
    {
        await using var node = await StartAsync();
        await node.StopDaemonAsync();
        node.Containers.AddExisting("unlisted", running: true);
        Remove(node);

        await node.Start().UntilAsync("nothing runs", () => node.Containers.Running.Count == 0);

        await node.PassAsync(TimeSpan.FromSeconds(10));
        Assert.Empty(node.Containers.Running);
        Assert.Equal(["t", "unlisted"], node.Containers.All.Order());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(int.MaxValue)]
    public async Task Next_daemon_completes_the_stop_without_a_manager_and_revives_nothing(int failingStops)
    {
        await using var node = await StartAsync();
        node.Containers.FailingStops = failingStops;
        Remove(node);
        await node.UntilAsync("the node is told", () => node.ClusterUpdates.ToList().Exists(update => update.Removed));
        await node.StopDaemonAsync();
        (node.Containers.FailingStops, node.Manager.Refusal, node.Manager.IsReachable) = (0, null, false);

        await node.Start().UntilAsync("nothing runs", () => node.Containers.Running.Count == 0);

        await node.PassAsync(TimeSpan.FromSeconds(10));
        Assert.Empty(node.Containers.Running);
    }

    [Fact]
    public async Task Node_works_again_if_a_recovery_undoes_its_removal()
    {
        await using var node = await StartAsync();
        Remove(node);
        await node.UntilAsync("nothing runs", () => node.Containers.Running.Count == 0);

        node.Manager.Refusal = null;
        node.Manager.Assign(AgentNode.Assigned("next"));

        await node.ReachesAsync("next", TaskState.Running);
        await node.ReachesAsync("t", TaskState.Shutdown);
    }

    [Fact]
    public async Task Stopped_task_keeps_its_volumes_if_the_recovered_managers_do_not_know_it()
    {
        await using var node = await StartAsync();
        Remove(node);
        await node.UntilAsync("nothing runs", () => node.Containers.Running.Count == 0);

        node.Manager.Drop("t");
        (node.Manager.Recoveries, node.Manager.Refusal) = (1, null);

        await node.UntilAsync("the container is gone", () => node.Containers.All.Count == 0);
        Assert.Equal(["t"], node.Containers.Discarded);
    }

    private static void Remove(AgentNode node)
    {
        (node.Manager.KnowsRemoval, node.Manager.Refusal) = (true, RpcStatus.PermissionDenied);
        node.Manager.EndSession();
    }

    private static async Task<AgentNode> StartAsync()
    {
        var node = new AgentNode { WorksAlone = true };
        node.Manager.Assign(AgentNode.Assigned("t"));
        await node.Start().ReachesAsync("t", TaskState.Running);
        return node;
    }
}
