using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Survival;

/// <summary>A member's disk is full, or single files are immutable, so that the kernel refuses even root's writes to them.</summary>
public sealed class RefusedWriteTests : IAsyncLifetime
{
    private const string State = "info --format '{{.Swarm.LocalNodeState}}:{{.Swarm.Error}}.'";
    private const string Create = "swarm service create -q --no-resolve-image --stop-signal KILL --update-monitor 1ms";

    private readonly ScriptedLab _lab = new();

    public async ValueTask InitializeAsync() => await _lab.UpAsync(managers: 1, workers: 0, diskBytes: 256 << 20);

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task Manager_that_can_neither_write_nor_shorten_its_log_stops_and_keeps_its_state()
    {
        await _lab.RunAsync("echo x | swarm config create kept -; within m1 'chattr -R +i swarm/raft/log'; ! swarm config rm kept");
        await _lab.ExpectAsync("lab logs m1; swarm version || echo is stopped", "Operation not permitted", "is stopped");
        await _lab.RunAsync("within m1 'chattr -R -i swarm/raft/log'; lab restart m1");
        await _lab.ExpectAsync("swarm config ls", "kept");
    }

    [Fact]
    public async Task Task_that_cannot_be_forgotten_is_reported()
    {
        await _lab.RunAsync($"{Create} --name web busybox sleep 9000; within m1 'chattr +i containers'; swarm service rm web");
        await _lab.ExpectAsync("swarm doctor", "cannot remove task");
        await _lab.RunAsync("within m1 'chattr +i swarm/agent/tasks.log; chattr -i containers'");
        await _lab.ExpectAsync("swarm doctor", "no longer manages task");
        await _lab.RunAsync("within m1 'chattr -i swarm/agent/tasks.log'; lab restart m1");
        await _lab.ExpectAsync("swarm doctor >report || true; grep task report || cat report", "checked");
    }

    [Fact]
    public async Task Node_leaves_although_its_containers_cannot_be_changed()
    {
        await _lab.RunAsync(
            $"""
            {Create} --name web busybox sleep 9000
            swarm network create -d overlay --attachable front; swarm run -d --name own --network front busybox sleep 9000
            swarm update --autolock=true
            """
        );
        await _lab.ExpectAsync($"lab restart m1; swarm {State}", "locked:");
        await _lab.RunAsync("within m1 'chattr +i containers containers/*'; swarm leave --force");
        await _lab.ExpectAsync($"swarm {State}; lab logs m1", "inactive:.", "Could not remove task", "Could not remove the networks");
        await _lab.RunAsync("within m1 'chattr -i containers containers/*'; lab restart m1");
        await _lab.ExpectAsync("echo [$(swarm ps -a --format '{{.Names}}')]", "[own]");
        await _lab.RunAsync("swarm exec own true");

        await _lab.ExpectAsync("swarm doctor", "container own runs without its network");
        await _lab.RunAsync("swarm stop -t 0 own; swarm network disconnect front own; swarm start own");
        Assert.DoesNotContain("runs without", (await _lab.TryAsync("swarm doctor")).Output);
    }

    [Fact]
    public async Task Addresses_that_a_worker_may_not_write_are_reported_and_stored_later()
    {
        await _lab.RunAsync("lab add; within w1 'chattr +i swarm'; lab add --manager");
        await _lab.ExpectAsync("swarm doctor", "cannot write the managers' addresses");
        await _lab.RunAsync("within w1 'chattr -i swarm'");
        await _lab.ExpectAsync($"within w1 'grep -aF {_lab.AddressOf("m2")} swarm/managers' >/dev/null && echo is stored", "is stored");
    }

    [Fact]
    public async Task Manager_starts_on_a_full_disk_without_its_record()
    {
        await _lab.RunAsync("within m1 'mv swarm/node.json lost'; lab fill m1; lab restart m1");
        await _lab.ExpectAsync($"swarm {State}; lab logs m1", "active:", "Could not save this node's record");
        await _lab.RunAsync("lab free m1; lab restart m1; within m1 'test -s swarm/node.json'");
    }

    [Fact]
    public async Task Prune_works_on_a_full_disk_and_names_what_else_stops_it()
    {
        await _lab.RunAsync("swarm tag busybox used:1; swarm run -d used:1 sleep 9000; within m1 'chattr +i images'");
        Assert.Contains("m1: Access to the path", (await _lab.TryAsync("swarm system prune --cluster --all --force")).Output);

        await _lab.RunAsync("within m1 'chattr -i images'; lab fill m1; swarm system prune --all --force");
        await _lab.RunAsync("lab free m1; swarm system prune --all --force");
        Assert.Equal("used:1", (await _lab.RunAsync("swarm images --format '{{.Repository}}:{{.Tag}}'")).Trim());
    }

    [Fact]
    public async Task Manager_without_a_leader_does_not_deny_that_a_service_exists()
    {
        await _lab.RunAsync($"{Create} --name web busybox sleep 9000; lab add");
        Assert.Contains("No such container: web", (await _lab.TryAsync("on w1 exec web true")).Output);

        await _lab.RunAsync("lab fill m1");
        await _lab.ExpectAsync("head -c 100000 /dev/urandom | swarm config create c$$ -", "no space left on device");
        foreach (var command in new[] { "exec web true", "cp web:/etc/hosts .", "inspect web" })
        {
            await _lab.ExpectAsync($"swarm {command}", "cannot look up web in the cluster", "leader");
        }
    }

    [Fact]
    public async Task Setting_that_a_worker_gets_on_a_full_disk_is_stored_later()
    {
        const string Stored = "within w1 'cat swarm/task-images.json' | tr A-Z a-z";
        await _lab.RunAsync("lab add");
        await _lab.ExpectAsync(Stored, "true");
        await _lab.RunAsync("lab fill w1; swarm system cleanup off");

        // The worker tries every five seconds, and shows nothing of a failed attempt.
        await Task.Delay(TimeSpan.FromSeconds(7));
        Assert.DoesNotContain("images of tasks", (await _lab.TryAsync("swarm doctor")).Output);
        Assert.Contains("true", await _lab.RunAsync($"{Stored}; lab free w1"));
        await _lab.ExpectAsync($"{Stored} | grep -zv true", "{");
    }
}
