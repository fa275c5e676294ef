using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd;

/// <summary>A container is not blamed for its node, and probes leave nothing behind (docs/reference/services.md).</summary>
public sealed class HealthProbeTests : IAsyncLifetime
{
    private const string Health = "swarm inspect --format 'is {{.State.Health.Status}}' app";

    private ScriptedLab _lab = null!;

    public async ValueTask InitializeAsync()
    {
        _lab = new ScriptedLab();
        await _lab.UpAsync(managers: 1, workers: 1);
        _lab.Manager = "w1";
    }

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    /// <summary>The quick binary needs descriptors to load its own code.</summary>
    [Fact]
    [Trait(Needs.Name, Needs.Native)]
    public async Task Probe_that_the_daemon_cannot_start_is_a_condition_and_probes_continue_afterwards()
    {
        const string conditions = "on m1 node inspect --format '[{{range .Status.Conditions}}{{.Topic}}{{end}}]' w1";
        await RunAsync("--health-cmd 'test ! -e /sick' --health-interval 200ms --health-retries 1");
        await _lab.ExpectAsync(Health, "is healthy");
        var limit = $"prlimit --pid {_lab.Lab.Record.Node("w1").Daemon!.Pid} --noheadings --output SOFT --nofile";
        var usual = (await _lab.RunAsync(limit)).Trim();

        await _lab.RunAsync($"{limit}=3:");
        await _lab.ExpectAsync(conditions, "health check");
        await _lab.RunAsync($"{limit}={usual}:");

        await _lab.ExpectAsync(Health, "is healthy");
        Assert.DoesNotContain("unhealthy", await _lab.RunAsync("swarm events --since 1h --until 0s"));
        await _lab.RunAsync("swarm exec app touch /sick");
        await _lab.ExpectAsync(Health, "is unhealthy");
    }

    [Fact]
    public async Task Probe_whose_program_is_missing_counts_against_the_container()
    {
        await RunAsync("--health-cmd true --health-interval 200ms --health-retries 1");
        await _lab.RunAsync("swarm exec app rm /bin/sh");
        await _lab.ExpectAsync(Health, "is unhealthy");
    }

    [Fact]
    public async Task Next_daemon_probes_at_once()
    {
        await RunAsync("--health-cmd true --health-interval 1h");
        await _lab.RunAsync("lab restart w1");
        await _lab.ExpectAsync(Health, "is healthy");
    }

    [Theory]
    [InlineData("(sleep 701 &); setsid sleep 702 & touch /done; sleep 703; true")]
    [InlineData("sleep 704 & touch /done")]
    public async Task Probe_that_times_out_ends_with_its_children_and_orphans(string hang)
    {
        var hangsOnce = $"test -e /done && exit; {hang}";
        await RunAsync($"--init --health-cmd '{hangsOnce}' --health-interval 200ms --health-timeout 500ms");
        await _lab.RunAsync("swarm exec -d app sleep 800");
        await _lab.ExpectAsync(Health, "is healthy");

        var processes = await _lab.RunAsync("swarm top app");
        Assert.DoesNotContain("sleep 70", processes);
        Assert.Contains("sleep 800", processes);
    }

    [Fact]
    public async Task Shim_reaps_the_orphans_of_a_container_that_shares_the_machines_processes()
    {
        await _lab.RunAsync("swarm run -d --name app --pid host busybox sh -c '(sleep 900 & echo $! >/orphan); exec sleep 900'");
        await _lab.ExpectAsync("swarm exec app sh -c 'kill $(cat /orphan) && echo killed'", "killed");
        await _lab.ExpectAsync("swarm exec app sh -c 'test -e /proc/$(cat /orphan) || echo reaped'", "reaped");
    }

    private Task<string> RunAsync(string options) => _lab.RunAsync($"swarm run -d --name app {options} busybox sleep 900");
}
