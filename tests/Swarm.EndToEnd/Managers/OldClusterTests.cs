using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Managers;

public sealed class OldClusterTests
{
    private const string Managers = "swarm node ls --filter role=manager --format '{{.Hostname}} {{.ManagerStatus}}'";

    [Fact]
    public async Task Managers_join_a_cluster_that_has_dropped_the_start_of_its_log()
    {
        await using var nodes = new ScriptedLab { HasRealThresholds = true };
        await nodes.UpAsync(managers: 1, workers: 0);
        await nodes.RunAsync("head -c 1000000 /dev/urandom >mb; for i in $(seq 70); do swarm config create c mb; swarm config rm c; done");

        await nodes.RunAsync("swarm config create kept mb; lab add --manager; lab add --manager; lab kill m1");

        await nodes.ExpectAsync("on m3 config ls", "kept");
        Assert.Contains("installed the leader's snapshot", await nodes.RunAsync("lab logs m3"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Leader_is_replaced_by_the_steps_of_the_guide_without_a_pause_between_them()
    {
        await using var nodes = new ScriptedLab { Manager = "m2" };
        await nodes.UpAsync(managers: 3, workers: 0);
        var token = await nodes.RunAsync("swarm swarm join-token -q manager");

        await nodes.RunAsync("swarm node demote m1; swarm node rm --force m1; on m1 leave --force");
        await nodes.RunAsync($"on m1 join --token {token} {nodes.Lab.Address("m2")}");

        await nodes.ExpectAsync($"{Managers} | sed s/Leader/Reachable/", "m1 Reachable");
    }

    [Fact]
    public async Task Settings_for_snapshots_take_effect_at_once_and_survive_a_restart()
    {
        await using var nodes = new ScriptedLab { HasRealThresholds = true };
        await nodes.UpAsync(managers: 1, workers: 0);
        var count = $"echo $(ls {nodes.Lab.Paths("m1").Data}/swarm/raft/snapshots/*.snapshot | wc -l) files";

        await nodes.RunAsync("swarm swarm update --snapshot-interval 3 --max-snapshots 2");
        await nodes.RunAsync("for i in $(seq 20); do echo x | swarm config create c$i -; done");
        await nodes.ExpectAsync(count, "3 files");

        await nodes.RunAsync("lab restart m1");
        await nodes.ExpectAsync(count, "3 files");
    }

    [Fact]
    public async Task Majority_elects_a_manager_that_was_promoted_while_the_other_was_off()
    {
        await using var nodes = new ScriptedLab();
        await nodes.UpAsync(managers: 3, workers: 1);
        await nodes.RunAsync("lab kill m3");
        await nodes.ExpectAsync($"swarm node promote w1; {Managers}", "w1 Reachable");
        await nodes.ExpectAsync("swarm node demote m2; on m2 info", "Is Manager: false");

        await nodes.RunAsync("lab kill m1; lab restart m3");

        await nodes.ExpectAsync("on m3 node ls", "Leader");
    }

    [Fact]
    public async Task Manager_that_runs_but_cannot_follow_the_log_is_unreachable_and_a_condition()
    {
        await using var nodes = new ScriptedLab();
        await nodes.UpAsync(managers: 3, workers: 0);
        await nodes.RunAsync("swarm leader transfer m1");
        var nft = $"nsenter --net=/run/netns/{nodes.Lab.Paths("m3").Namespace} nft";

        // Its agent's session remains, because m3 opens that connection.
        await nodes.RunAsync($"{nft} 'table ip cut {{ chain input {{ type filter hook input priority 0; tcp dport 2377 drop; }}; }}'");
        await nodes.ExpectAsync($"swarm node ls; {Managers}", "m3 Unreachable", "manager m3 does not follow the leader's log");

        await nodes.RunAsync($"{nft} delete table ip cut");
        await nodes.ExpectAsync($"swarm node ls 2>&1 | grep 'does not follow' || {Managers}", "m3 Reachable");
    }

    [Fact]
    public async Task Stream_of_events_ends_when_its_manager_catches_up_by_a_snapshot()
    {
        await using var nodes = new ScriptedLab { HasRealThresholds = true };
        await nodes.UpAsync(managers: 3, workers: 0);
        await nodes.RunAsync("swarm swarm update --snapshot-interval 20; echo x | swarm config create first -");
        var stream = nodes.TryAsync("on m3 events --since 1 --filter type=config >events");
        await nodes.ExpectAsync("cat events", "first");

        await nodes.RunAsync("lab partition m3 / m1,m2; head -c 1000000 /dev/urandom >mb");
        await nodes.ExpectAsync(Managers, "m3 Unreachable");
        await nodes.RunAsync("for i in $(seq 60); do swarm config create c mb; swarm config rm c; done");
        Assert.False(stream.IsCompleted);
        await nodes.RunAsync("lab heal");

        Assert.NotEqual(0, (await stream).ExitCode);
    }

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Join_that_times_out_deletes_its_identity_only_if_the_leader_confirms_that_it_has_no_vote()
    {
        await using var nodes = new ScriptedLab();
        await nodes.UpAsync(managers: 1, workers: 2);
        await nodes.RunAsync("on w1 leave; on w2 leave; swarm node rm --force w1 w2");
        var join = $"join --token {await nodes.RunAsync("swarm swarm join-token -q manager")} {nodes.Lab.Address("m1")}";

        // Nothing listens on this port.
        var aborted = nodes.TryAsync($"on w1 {join} --advertise-addr {nodes.Lab.Address("w1")}:2378");
        var cutOff = nodes.TryAsync($"on w2 {join} --advertise-addr {nodes.Lab.Address("w2")}:2378");
        await nodes.ExpectAsync(Managers, "w2");
        await nodes.RunAsync("lab partition w2 / m1,w1");

        Assert.Contains("The join was aborted", (await aborted).Output, StringComparison.Ordinal);
        Assert.DoesNotContain("w1", await nodes.RunAsync(Managers), StringComparison.Ordinal);
        Assert.Contains("joined a swarm as a manager", await nodes.RunAsync($"on w1 {join}"), StringComparison.Ordinal);
        Assert.Contains("already part of a swarm", (await nodes.TryAsync($"on w1 {join}")).Output, StringComparison.Ordinal);
        Assert.Contains("continues in the background", (await cutOff).Output, StringComparison.Ordinal);
        Assert.Equal("active", await nodes.RunAsync("on w2 info --format '{{.Swarm.LocalNodeState}}'"));
    }
}
