using Swarm.Model;

namespace Swarm.Agent.Tests;

public sealed class ShutdownTests
{
    [Fact]
    public async Task Tasks_run_until_the_managers_have_withdrawn_them()
    {
        await using var node = await StartAsync();
        var withdrawn = node.Agent.WithdrawAsync(default);
        await node.UntilAsync("the managers know", () => node.Manager.Request!.IsShuttingDown);
        Assert.Equal(["t"], node.Containers.Running);
        node.Manager.Assign(AgentNode.Assigned("t", TaskState.Shutdown));
        await node.UntilAsync("it is withdrawn", () => withdrawn.IsCompleted);
        Assert.True(await withdrawn);
    }

    [Fact]
    public async Task Without_a_manager_tasks_are_stopped_and_stored_as_shut_down()
    {
        await using var node = await StartAsync();
        node.Manager.IsReachable = false;
        var withdrawn = node.Agent.WithdrawAsync(default);
        await node.UntilAsync("it gives up", () => withdrawn.IsCompleted);
        Assert.False(await withdrawn);
        await node.Agent.StopTasksAsync(default);
        Assert.Empty(node.Containers.Running);
        await node.StopDaemonAsync();
        Assert.Equal(TaskState.Shutdown, Assert.Single(node.LoadJournal()).Status.State);
    }

    private static async Task<AgentNode> StartAsync()
    {
        var node = new AgentNode();
        node.Manager.Assign(AgentNode.Assigned("t"));
        await node.Start().ReachesAsync("t", TaskState.Running);
        return node;
    }
}
