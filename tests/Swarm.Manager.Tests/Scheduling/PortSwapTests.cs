using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Scheduling;
using Swarm.Model;

namespace Swarm.Manager.Tests.Scheduling;

public sealed class PortSwapTests
{
    private readonly LoopDriver _cluster = new(new FakeTimeProvider(), new SchedulingLoop());

    /// <param name="wanted">The next port of the service that holds port 1, then of the one that holds port 2, and so on.</param>
    [Theory]
    [InlineData(2, 2, 1)]
    [InlineData(3, 2, 3, 1)]
    [InlineData(0, 2, 3)]
    [InlineData(1, 2, 2)]
    [InlineData(1, 2, 9)]
    [InlineData(2, 2, 1, 1)]
    public void Successors_get_held_ports_only_if_they_wait_for_each_other(int placed, params int[] wanted)
    {
        _cluster.Node("n1");
        foreach (var port in new[] { 1, 2, 3 })
        {
            Add(TaskOf($"s{port}", port, TaskState.Running) with { NodeId = "n1", DesiredState = TaskState.Running });
        }

        foreach (var (index, port) in wanted.Index())
        {
            var next = TaskOf($"s{index + 1}", port, TaskState.Pending);
            Add(next with { Id = $"{next.Id}-next", PredecessorId = next.Id, DesiredState = TaskState.Ready });
        }

        Assert.Equal(placed, _cluster.View.Tasks.Count(task => task.Status.State == TaskState.Assigned));
    }

    private static SwarmTask TaskOf(string service, int port, TaskState state) =>
        new()
        {
            Id = service,
            ServiceId = service,
            Slot = 1,
            Status = new() { State = state, HostPorts = [new() { PublishedPort = port }] },
        };

    private void Add(SwarmTask task)
    {
        _cluster.Write(transaction => transaction.Create(task));
        _cluster.Settle();
    }
}
