using Swarm.Model;

namespace Swarm.Agent.Tests;

public sealed class PortSwapTests
{
    [Fact]
    public async Task Successor_is_ready_when_the_other_one_is_and_starts_when_its_port_is_free()
    {
        await using var node = new AgentNode().Start();
        var (a, b) = (WithPort("a", 80), WithPort("b", 81));
        var nextA = WithPort("a2", 81) with { PredecessorId = "a", DesiredState = TaskState.Ready };
        var nextB = WithPort("b2", 80) with { PredecessorId = "b", DesiredState = TaskState.Ready };
        node.Manager.Assign(a, b);
        await node.UntilAsync("both run", () => node.Containers.Running.Count == 2);

        node.Manager.Assign(a, b, nextA);
        await WaitsAsync(TaskState.Preparing);

        node.Manager.Assign(a, b, nextA, nextB);
        await node.ReachesAsync("a2", TaskState.Ready);
        await node.ReachesAsync("b2", TaskState.Ready);

        (a, nextA) = (a with { DesiredState = TaskState.Shutdown }, nextA with { DesiredState = TaskState.Running });
        node.Manager.Assign(a, b, nextA, nextB);
        await WaitsAsync(TaskState.Ready);

        node.Manager.Assign(a, b with { DesiredState = TaskState.Shutdown }, nextA, nextB with { DesiredState = TaskState.Running });
        await node.UntilAsync("the successors run", () => node.Containers.Running.SequenceEqual(["a2", "b2"]));

        Task WaitsAsync(TaskState state) =>
            node.UntilAsync("it waits for the port", () =>
                node.Manager.LastOf("a2") is { Obstacle: TaskObstacle.HostPort } last && last.State == state
            );
    }

    private static SwarmTask WithPort(string id, int port) =>
        AgentNode.Assigned(id) with
        {
            Status = new() { State = TaskState.Assigned, HostPorts = [new() { PublishedPort = port }] },
        };
}
