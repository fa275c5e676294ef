using Swarm.Model;

namespace Swarm.Agent.Tests;

public sealed class SlowPullTests : IAsyncLifetime
{
    private static readonly ContainerSpec Large = new() { Image = "large" };

    private readonly AgentNode _node = new AgentNode { Containers = { Slow = Large.Image } }.Start();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Task_whose_image_is_present_waits_for_no_download()
    {
        var slow = Enumerable.Range(0, 2 * TaskWorkerContext.Width).Select(i => AgentNode.Assigned($"slow{i}", container: Large)).ToArray();
        _node.Manager.Assign(slow);
        await _node.UntilAsync("they pull", () => _node.Containers.Calls.Count >= TaskWorkerContext.Width);

        _node.Manager.Assign([.. slow, AgentNode.Assigned("other")]);

        await _node.ReachesAsync("other", TaskState.Running);
        Assert.Equal(TaskWorkerContext.Width, _node.Containers.Calls.Count(call => call.StartsWith("pull", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Pull_is_reported_only_when_data_has_arrived()
    {
        _node.Manager.Assign(AgentNode.Assigned("t", container: Large));
        await _node.UntilAsync("it pulls", () => _node.Containers.Receive is not null);

        _node.Containers.Receive!(100);
        await _node.UntilAsync("that is reported", () => _node.Manager.LastOf("t")?.Message == "pulling: 100 bytes received");
        var reportedAt = _node.Manager.LastOf("t")!.Timestamp;
        await _node.PassAsync(TimeSpan.FromSeconds(25));
        Assert.Equal(reportedAt, _node.Manager.LastOf("t")!.Timestamp);

        _node.Containers.Receive(101);
        await _node.UntilAsync("more is reported", () => _node.Manager.LastOf("t")!.Message == "pulling: 101 bytes received");
    }
}
