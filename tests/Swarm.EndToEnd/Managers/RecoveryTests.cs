using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Managers;

/// <summary>Recoveries beside managers that still exist.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class RecoveryTests : IAsyncDisposable
{
    private const string Nodes = "node ls --format '[{{.Hostname}} {{.Status}} {{.ManagerStatus}}]'";
    private const string Identity = "info -f '{{.Swarm.Cluster.ID}}'";

    private readonly ScriptedLab _lab = new() { HasClocks = true };

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task Node_in_no_cluster_does_not_claim_a_recovery()
    {
        await _lab.UpAsync(managers: 1, workers: 0);
        await _lab.RunAsync("swarm leave --force");

        await _lab.RefuseAsync("swarm recover", "nothing to recover");
        await _lab.ExpectAsync("swarm info", "inactive");
    }

    [Fact]
    public async Task Healthy_cluster_is_recovered_only_by_force_and_only_that_sets_logs_aside()
    {
        await _lab.UpAsync(managers: 3, workers: 0);
        await _lab.RefuseAsync("on m2 recover", "nothing was changed", "leads the swarm", "--force");
        await _lab.RefuseAsync("on m1 recover", "nothing was changed", "leads the swarm");
        await _lab.ExpectAsync("on m3 recover --dry-run", "state has index", "leads the swarm", "follows", "would be refused");

        await _lab.RunAsync("swarm recover --force");
        await _lab.ExpectAsync("swarm doctor | tr -s ' '", "m2 displaced log warning", "m3 displaced log warning", "/displaced/1");
        await _lab.RunAsync("within m2 'rm -r swarm/displaced/1'; swarm node promote m2 m3; lab add --manager");
        await _lab.ExpectAsync($"swarm {Nodes} | grep -c Reachable", "3");
        await _lab.RunAsync("swarm node demote m2; swarm node demote m4");
        await _lab.ExpectAsync("within m2 'test ! -e swarm/raft'; within m4 'test ! -e swarm/raft'; echo deleted", "deleted");
        Assert.Matches("^m3 [^\n]*$", await _lab.RunAsync("swarm doctor | grep 'displaced log'"));

        await _lab.ExpectAsync("on m3 leave --force; on m3 doctor", "displaced log");
    }

    [Fact]
    public async Task Manager_whose_clock_is_far_ahead_does_not_take_the_others_for_lost()
    {
        await _lab.UpAsync(managers: 3, workers: 0);
        await _lab.WriteThroughAsync("m3");
        await _lab.RunAsync("lab clock m3 +200d");
        await _lab.ExpectAsync("on m3 recover --dry-run", "m1 responds", "m2 responds");
        await _lab.RefuseAsync("on m3 recover", "nothing was changed", "check the clocks");
    }

    [Fact]
    public async Task Displaced_manager_that_was_removed_before_it_returned_keeps_its_log_once()
    {
        await _lab.UpAsync(managers: 3, workers: 0);
        await _lab.RunAsync("lab kill m2 m3; swarm recover; swarm node rm --force m2 m3; lab restart m2");

        await _lab.ExpectAsync("on m2 doctor || true", "/displaced/1");
        await _lab.RefuseAsync("on m2 recover --force", "it was set aside");
        await _lab.RunAsync("lab kill m2; lab restart m2");
        await _lab.ExpectAsync("on m2 info", "was removed");
        await _lab.RunAsync("on m2 leave --force");
        Assert.Equal("displaced/1/raft", await _lab.RunAsync("within m2 'cd swarm; ls -d displaced/*/raft'"));
    }

    [Fact]
    public async Task Manager_that_waits_long_for_an_election_still_reports_its_newer_log()
    {
        await _lab.UpAsync(managers: 4, workers: 0);
        using var client = _lab.Lab.Connect("m1");
        await _lab.WriteThroughAsync("m4");
        await _lab.RunAsync("lab kill m4");
        await _lab.ExpectAsync("swarm node ls", "Unreachable");
        var cluster = await client.InspectSwarmAsync(default);
        await client.UpdateSwarmAsync(cluster.Version!.Index, cluster.Spec! with { Raft = new() { ElectionTick = 400 } }, default);

        await _lab.RunAsync("lab kill m2 m3; lab kill --daemon-only m1; lab restart m1; lab restart m4");

        await _lab.RefuseAsync("on m4 recover", "m1 has a newer log");
    }

    [Fact]
    public async Task Displaced_manager_keeps_its_log_if_it_leaves_before_it_has_found_a_leader()
    {
        await _lab.UpAsync(managers: 3, workers: 1);
        await _lab.RunAsync("lab kill m2 m3; swarm recover; swarm node promote w1");
        await _lab.ExpectAsync($"swarm {Nodes}", "[w1 Ready Reachable]");
        await _lab.RunAsync("lab kill w1");
        await _lab.ExpectAsync("swarm node ls", "does not have a leader");
        await _lab.RunAsync("lab restart m2");

        await _lab.ExpectAsync("on m2 leave", "left the swarm");

        await _lab.ExpectAsync("on m2 doctor || true", "/displaced/1");
    }

    [Fact]
    public async Task Displaced_manager_with_a_full_disk_is_not_ready_until_its_log_is_set_aside()
    {
        await _lab.UpAsync(managers: 2, workers: 0, diskBytes: 1L << 30);
        await _lab.RunAsync("lab fill m2; swarm recover --force");

        await _lab.ExpectAsync("on m2 info", "its log cannot be set aside");
        await _lab.ExpectAsync($"swarm {Nodes}", "[m2 Down ]");
        await _lab.RunAsync("lab free m2");
        await _lab.ExpectAsync($"swarm {Nodes}; swarm doctor", "[m2 Ready ]", "/displaced/1");
    }

    [Fact]
    public async Task Worker_that_a_removed_manager_has_taken_along_cannot_make_the_cluster_separate_itself()
    {
        await _lab.UpAsync(managers: 3, workers: 1);
        await _lab.WriteThroughAsync("m3");
        var cluster = await _lab.RunAsync($"swarm {Identity}");
        await _lab.RunAsync("lab partition m1,m2 / m3,w1");
        await _lab.ExpectAsync("swarm node demote m3; swarm node rm --force m3; echo gone", "gone");
        await _lab.RunAsync("on m3 recover; on m3 node rm --force m1 m2");
        await _lab.RunAsync("on m3 service create -q --constraint node.hostname==w1 busybox sleep 1d; lab kill m2; lab heal");

        await _lab.ExpectAsync("swarm recover", "Swarm recovered");

        Assert.Equal(cluster, await _lab.RunAsync($"swarm {Identity}"));
    }

    [Fact]
    public async Task Newer_log_prevents_a_recovery_and_survives_a_forced_one_with_its_lock()
    {
        await _lab.UpAsync(managers: 4, workers: 0);
        await _lab.WriteThroughAsync("m1");
        await _lab.RunAsync("lab kill m1");
        await _lab.ExpectAsync("echo x | on m2 config create late - || true; on m2 config ls", "late ");
        await _lab.RunAsync("on m2 swarm update --autolock; on m2 unlock-key -q >key");
        await _lab.ExpectAsync("within m2 'cat swarm/certificates/swarm-node.lock'", "LOCKED");
        await _lab.RunAsync("lab kill m3 m4; lab restart m3");
        await _lab.ExpectAsync("on m2 node ls", "does not have a leader");
        await _lab.RunAsync("lab restart m1");

        await _lab.RefuseAsync("swarm recover", "m2 has a newer log");
        await _lab.ExpectAsync("on m2 recover --dry-run", "m1 has an older log", "m3 is locked", "m4 gives no answer");
        await _lab.RunAsync("swarm init --force-new-cluster");
        await _lab.ExpectAsync("on m2 node ls", "Worker nodes can't");
        Assert.DoesNotContain("late", await _lab.RunAsync("swarm config ls"));

        await _lab.RunAsync("lab kill m1 m2; within m2 'mv swarm old; cp -a old/displaced/1 swarm'; lab restart m2");
        await _lab.RefuseAsync("on m2 recover", "needs to be unlocked");
        await _lab.RefuseAsync("on m2 unlock <key", "it is a copy");
        Assert.Contains("late", await _lab.RunAsync("on m2 recover >/dev/null; on m2 config ls"));
    }

    [Fact]
    public async Task Managers_that_are_promoted_before_they_return_do_not_continue_their_old_cluster()
    {
        await _lab.UpAsync(managers: 3, workers: 0);
        await _lab.RunAsync("lab kill m2 m3; swarm recover; swarm node promote m2 m3; echo x | swarm config create after -");

        await _lab.RunAsync("lab restart m2 m3");

        await _lab.ExpectAsync($"swarm {Nodes} | grep -c 'Ready Reachable'", "2");
        await _lab.ExpectAsync(
            "on m2 config inspect after >/dev/null; on m3 config ls; within m2 'ls swarm/displaced/1'",
            "after ",
            "raft"
        );
    }

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Worker_of_a_later_recovery_is_not_ready_until_a_forced_one_takes_it_back()
    {
        await _lab.UpAsync(managers: 3, workers: 1);
        await _lab.WriteThroughAsync("m3");
        await _lab.RunAsync("lab kill m1 m2; on m3 recover; on m3 service create -q --constraint node.hostname==w1 busybox sleep 1d");

        await _lab.RunAsync("lab kill m3; lab restart m1 m2");

        await _lab.ExpectAsync($"swarm node ls; swarm {Nodes}", "w1 does not accept this leader", "[w1 Down ]");
        await _lab.RunAsync("swarm recover --force");
        await _lab.ExpectAsync($"swarm {Nodes}", "[w1 Ready ]");
    }

    [Fact]
    public async Task Removed_manager_is_refused_and_by_force_makes_a_separate_cluster()
    {
        await RemoveManagerAsync();
        await _lab.RunAsync("lab restart m3");
        await _lab.RefuseAsync("on m3 recover", "was removed", "separate swarm");
        var unaware = $"--unix-socket {_lab.HostOf("m3")["unix://".Length..]} 'localhost/swarm/init?keepIdentity=true'";
        Assert.Contains("has just learned", await _lab.RunAsync($$"""curl -s --json '{"ForceNewCluster":true}' {{unaware}}"""));

        await _lab.RunAsync("on m3 init --force-new-cluster; lab kill --daemon-only m3; lab restart m3");

        await _lab.ExpectAsync($"echo $(on m3 {Nodes}) $(on m3 service ls --format '{{{{.Replicas}}}}').", "[m3 Ready Leader] 1/1.");
        Assert.NotEqual(await _lab.RunAsync($"swarm {Identity}"), await _lab.RunAsync($"on m3 {Identity}"));
        Assert.NotEqual(await _lab.RunAsync("swarm swarm ca"), await _lab.RunAsync("on m3 swarm ca"));
        await _lab.ExpectAsync("on m3 doctor || true", "/displaced/1");
        await _lab.RunAsync($"on w1 leave; on w1 join --token $(on m3 join-token -q worker) {_lab.AddressOf("m3")}:2377");
    }

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Worker_follows_neither_a_removed_manager_that_recovered_unaware_nor_its_successor()
    {
        await RemoveManagerAsync();
        var container = await _lab.RunAsync("on w1 ps -q");
        await _lab.RunAsync("lab kill --daemon-only m1 m2 w1; lab restart m3; on m3 recover; lab restart w1");

        await _lab.RefuseAsync($"on w1 peer add {_lab.AddressOf("m3")}", "was removed");
        await _lab.RunAsync($"lab wipe w2; lab restart w2; on w2 join --token $(on m3 join-token -q manager) {_lab.AddressOf("m3")}:2377");
        await _lab.ExpectAsync("on m3 leader transfer $(on w2 info -f '{{.Swarm.NodeID}}')", "is now the leader");
        await _lab.ExpectAsync($"on w2 node ls; on w2 {Nodes}", "recovered on a node that had been removed", "[w1 Down ]");
        await _lab.RunAsync("lab kill m3; on w2 recover");
        await _lab.ExpectAsync($"on w2 node ls; on w2 {Nodes}", "recovered on a node that had been removed", "[w1 Down ]");

        await _lab.RunAsync("lab restart m1 m2");
        await _lab.ExpectAsync(
            "swarm service create -q --name new --constraint node.hostname==w1 busybox sleep 1d; on w1 ps",
            "new.1",
            container
        );
        await _lab.ExpectAsync($"swarm {Nodes}", "[m1 Ready", "[m2 Ready");
    }

    /// <summary>Leaves m3 and w2 off. The worker w1 knows of the removal, because it runs a later release.</summary>
    private async Task RemoveManagerAsync()
    {
        await _lab.UpAsync(managers: 3, workers: 2);
        await _lab.RunAsync("lab kill w2; swarm node rm --force w2");
        await _lab.RunAsync("swarm service create -q --name web --mode global --stop-signal KILL --update-monitor 1ms busybox sleep 1d");
        await _lab.RunAsync("lab kill m3");
        await _lab.ExpectAsync("swarm node demote m3; swarm node rm --force m3; echo gone", "gone");
        await _lab.RunAsync("swarm service update -q --env-add V=2 web");
    }
}
