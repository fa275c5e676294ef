using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd;

public sealed class ScaleToZeroTests : IAsyncLifetime
{
    private const string Project = """
        cat >compose.yaml <<'END'
        services:
          db:
            image: busybox
            command: sh -c 'trap "sleep 2; echo stopped >>/data/log; exit" TERM; touch /tmp/up; sleep 600 & wait'
            healthcheck: {test: test -e /tmp/up, interval: 1s}
            volumes: ["/srv/db:/data"]
            deploy:
              replicas: ${N:-1}
              update_config: {monitor: 100ms}
              placement: {constraints: [node.hostname==w1]}
        END
        """;

    private const string Deploy = "swarm stack deploy -c compose.yaml shop",
        CountStops = "within w1 'wc -l <machine/srv/db/log'";

    private readonly ScriptedLab _lab = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task Commands_return_after_the_last_write_but_do_not_wait_for_a_dead_node()
    {
        await _lab.UpAsync(managers: 1, workers: 1);
        await _lab.RunAsync($"{Project}\n{Deploy}");

        Assert.Equal("1", (await _lab.RunAsync($"swarm service scale shop_db=0 >/dev/null; {CountStops}")).Trim());
        Assert.Equal("2", (await _lab.RunAsync($"{{ {Deploy}; N=0 {Deploy}; }} >/dev/null 2>&1; {CountStops}")).Trim());
        await _lab.RunAsync($"{Deploy}; lab kill w1");
        await _lab.ExpectAsync("swarm node ls", "Down");
        var output = await _lab.RunAsync("swarm service scale shop_db=0 2>&1");
        Assert.Contains("shop_db.1 may still run: its node w1 is down", output);
        Assert.Contains("converged", output);
    }
}
