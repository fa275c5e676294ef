using Swarm.Lab;

namespace Swarm.EndToEnd;

public sealed class RevisionTests : IAsyncLifetime
{
    private TemporaryLab _test = null!;

    public async ValueTask InitializeAsync() => _test = await TemporaryLab.StartAsync();

    public async ValueTask DisposeAsync() => await _test.DisposeAsync();

    [Fact]
    public async Task A_canary_is_promoted_and_the_history_leads_back_past_a_bad_release()
    {
        await SwarmAsync(
            "service create --name web --replicas 2 --stop-grace-period 0s --update-monitor 1s --rollback-monitor 1s busybox sleep 1d"
        );
        Assert.Contains("no canary", (await SwarmAsync("service promote web", status: 1)).Error);

        var held = await SwarmAsync("service update --label-add swarm.update.canary=1 --env-add KEY=hunter2 web");
        Assert.Contains("swarm service promote web", held.Error);
        Assert.Equal([1, 2], await RunningAsync());
        await SwarmAsync("service promote web");
        Assert.Equal([2, 2], await RunningAsync());

        await SwarmAsync("service update --entrypoint missing web", status: 1);
        var history = (await SwarmAsync("service history web")).Output;
        Assert.Matches("\n2 .* env, labels +stable +rollback target\n3 .*user root.* entrypoint +failed +current", history);
        Assert.DoesNotContain("hunter2", history);

        Assert.Contains("its history has 1, 2, 3", (await SwarmAsync("service rollback --to 9 web", status: 1)).Error);
        Assert.Matches(
            @"revision 3 to revision 1 \(busybox.*\n  entrypoint\n  env\n  labels swarm.update.canary$",
            (await SwarmAsync("service rollback --dry-run --to 1 web")).Output.Trim()
        );
        Assert.Matches(
            @"(?s)from revision 3 to revision 1 \(busybox.*restores these settings: labels swarm.update.canary",
            (await SwarmAsync("service rollback --to 1 web")).Error
        );
        Assert.Matches("busybox.* failed, rejected", (await SwarmAsync("service history web")).Output);
        Assert.Equal([1, 1], await RunningAsync());
        Assert.Contains("revision 3 was rejected by an earlier rollback", (await SwarmAsync("service rollback --detach --to 3 web")).Error);
    }

    private async Task<List<int?>> RunningAsync() =>
        [
            .. (await _test.Client.TasksAsync(LabFixture.Soon()))
                .Where(task => task.Status?.State == "running")
                .Select(task => task.Revision)
                .Order(),
        ];

    private async Task<ShellResult> SwarmAsync(string command, int status = 0)
    {
        var result = await Shell.RunAsync(LabFixture.Binary, command.Split(' '), ("DOCKER_HOST", _test.Lab.Paths("m1").DockerHost));
        Assert.True(result.ExitCode == status, $"swarm {command}: {result}");
        return result;
    }
}
