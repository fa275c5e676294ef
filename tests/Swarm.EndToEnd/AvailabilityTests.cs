namespace Swarm.EndToEnd;

/// <summary>What users see of a task that the cluster keeps. The simulator checks the decisions themselves.</summary>
public sealed class AvailabilityTests(LabFixture lab) : IClassFixture<LabFixture>, IAsyncLifetime
{
    private const string Tasks = "service ps kept --no-trunc --format {{.Node}}/{{.DesiredState}}/{{.Error}}";

    public async ValueTask InitializeAsync() => await lab.MakeWholeAsync();

    public async ValueTask DisposeAsync() => await lab.MakeWholeAsync();

    [Fact]
    public async Task A_task_outlasts_its_silent_node_and_a_mistyped_update_and_leaves_in_a_drain()
    {
        await SwarmAsync("service create -d --name kept --stop-grace-period 0s --constraint node.hostname==w1 busybox sleep 1d");
        var original = (await lab.RunningAsync("m1", "kept", 1)).Single().ID;

        await lab.Lab.PauseAsync(["w1"], CancellationToken.None);
        await PrintsAsync(Tasks, "w1/Shutdown/\"its node does not respond");
        await lab.Lab.ResumeAsync(["w1"], CancellationToken.None);
        await lab.RunningAsync("m1", "kept", 1);

        await SwarmAsync("service update -d --constraint-add node.labels.disk==sdd kept");
        await PrintsAsync("service ls", "WARNING: service kept: update is waiting for a node: no suitable node");
        await SwarmAsync("service update -d --constraint-rm node.labels.disk==sdd --constraint-rm node.hostname==w1 kept");
        Assert.Equal([("w1", original)], await lab.ContainersAsync("kept"));

        await SwarmAsync("node update --availability drain --wait w1");
        Assert.NotEqual("w1", Assert.Single(await lab.ContainersAsync("kept")).Node);
        Assert.Contains("w1/Shutdown/\"node w1 was drained\"", await SwarmAsync(Tasks));
    }

    private Task<string> PrintsAsync(string command, string text) => lab.UntilAsync($"{command} prints {text}", async () =>
        {
            var output = await SwarmAsync(command);
            return output.Contains(text, StringComparison.Ordinal) ? output : null;
        });

    private async Task<string> SwarmAsync(string command)
    {
        var result = await Shell.RunAsync(
            LabFixture.Binary,
            command.Split(' '),
            ("DOCKER_HOST", lab.Host.Paths(lab.Name, "m1").DockerHost)
        );
        Assert.True(result.ExitCode == 0, $"swarm {command}: {result}");
        return result.Output + result.Error;
    }
}
