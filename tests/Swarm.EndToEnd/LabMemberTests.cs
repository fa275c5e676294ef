using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd;

/// <summary>Lab commands after users have changed the cluster by hand.</summary>
public sealed class LabMemberTests : IAsyncLifetime
{
    private const string Status = "lab status --format '{{.Node}} {{.Role}} {{.Cluster}}.'",
        Voters = "swarm raft --format '{{.Manager}} {{.Voters}}.'";

    private readonly ScriptedLab _lab = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task Commands_follow_demotions_and_promotions()
    {
        await _lab.UpAsync(managers: 2, workers: 1);
        await _lab.RunAsync("swarm node demote m2; lab add --manager; swarm node promote w1");
        await _lab.ExpectAsync(Voters, "w1 m1,m3,w1.");
        await _lab.RunAsync("swarm node demote m1");
        await _lab.ExpectAsync(Status, "m1 worker ready/active.", "w1 manager ready/active.");

        await _lab.ExpectAsync($"swarm lab use {_lab.Name} | grep -v /m1/; lab save", "managers:\n- \"w1\"\n- \"m3\"\nworkers");
        await _lab.RunAsync("lab rm w1");
        await _lab.ExpectAsync(Voters, "m3 m3.");
        await _lab.RefuseAsync("lab rm m3", "last manager");
    }

    [Fact]
    public async Task Wiped_manager_replaces_its_record_and_the_cluster_survives_a_crash()
    {
        await _lab.UpAsync(managers: 3, workers: 0);
        await _lab.RunAsync("swarm node update --label-add zone=east m3; lab wipe m3; lab rejoin m3");

        Assert.DoesNotContain("quorum", await _lab.RunAsync("lab kill m2 2>&1"), StringComparison.Ordinal);
        await _lab.ExpectAsync("swarm node inspect --format '{{.Spec.Role}} {{.Spec.Labels.zone}}' m3", "manager east");
        await _lab.ExpectAsync(Voters, "m1 m1,m2,m3.");
        await _lab.ExpectAsync("swarm node inspect --format '{{.ManagerStatus.Reachability}}' m2", "unreachable");
        await _lab.RefuseAsync("lab rm m3", "loss of quorum");
        await _lab.ExpectAsync("lab rm --force m3 2>&1", "this ends the quorum");
    }

    [Fact]
    public async Task Demotion_right_after_the_death_of_another_manager_keeps_the_quorum()
    {
        await _lab.UpAsync(managers: 3, workers: 0);

        await _lab.RunAsync($"kill -STOP {await _lab.DaemonIdAsync("m2")}; swarm node demote m3 || true");

        await _lab.ExpectAsync("swarm node inspect --format '{{.ManagerStatus.Reachability}}' m2", "unreachable");
        await _lab.WriteThroughAsync("m1");
        await _lab.ExpectAsync(Voters, "m1 m1,m2,m3.");
    }

    [Fact]
    public async Task Both_sides_of_a_forced_recovery_are_seen()
    {
        await _lab.UpAsync(managers: 3, workers: 0);
        await _lab.RunAsync("lab partition m1; swarm recover --force");

        await _lab.ExpectAsync("lab save || true", "has 2 clusters");
        await _lab.ExpectAsync($"{Status}; {Voters}", "m1 manager ready/active.", "m2 manager ready/active.", "m1 m1.", "m2 m1,m2,m3.");
    }

    [Fact]
    public async Task Start_of_a_locked_lab_says_so()
    {
        await _lab.UpAsync(managers: 1, workers: 1);
        await _lab.RunAsync("swarm update --autolock; lab stop");

        await _lab.ExpectAsync(
            $"lab start 2>&1; {Status}",
            "managers are locked (m1): unlock each",
            "m1 manager locked.",
            "w1 worker no quorum."
        );
    }

    [Fact]
    public async Task Addition_that_fails_leaves_neither_a_machine_nor_a_vote()
    {
        await _lab.UpAsync(managers: 1, workers: 0);

        await _lab.RefuseAsync("lab add --manager --busybox /no/such/busybox", "/no/such/busybox");

        Assert.Equal("m1 manager ready/active.\nm1 m1.", (await _lab.RunAsync($"{Status}; {Voters}")).Trim());
    }

    [Fact]
    public async Task Node_has_its_own_size_load_and_name()
    {
        await _lab.UpAsync(managers: 1, workers: 0);
        await _lab.RunAsync("lab add --cpus 0.5 --memory 400m");

        const string resources = "{{.Description.Resources.NanoCPUs}} {{.Description.Resources.MemoryBytes}}";
        await _lab.ExpectAsync($"swarm node inspect --format '{resources}' w1", "500000000 419430400");
        await _lab.ExpectAsync("lab shell m1 -- getent hosts w1; lab shell w1 hostname -i", $"{_lab.AddressOf("w1")} ");
        await _lab.RunAsync("lab shell w1 swarm run -d --name busy busybox sh -c 'head -c 50m /dev/zero >/dev/shm/f; while :; do :; done'");
        using var client = _lab.Lab.Connect("m1");
        await Waiting.UntilAsync(
            "only w1 is busy, and within its size",
            async () =>
                (await client.OverviewAsync(default)).Nodes is [{ Cpus: < 0.2 }, { Cpus: > 0.2 and < 0.6, Memory: < 400 << 20 }]
                    ? "yes"
                    : null,
            () => ""
        );
        var hungry = await _lab.TryAsync(
            "lab shell w1 swarm run --oom-score-adj 1000 busybox dd if=/dev/zero of=/dev/null bs=500M count=1"
        );
        Assert.Equal(137, hungry.ExitCode);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(256L << 20)]
    public async Task Snapshot_brings_back_nodes_services_and_volumes(long? disk)
    {
        await _lab.UpAsync(managers: 1, workers: 1, disk);
        await _lab.RunAsync("swarm service create -d --name db --mount src=data,dst=/data --init busybox httpd -f");
        await _lab.ExpectAsync("swarm exec db sh -c 'echo saved >/data/row && echo done'", "done");
        await _lab.RunAsync("lab snapshot create seeded; swarm exec db sh -c 'echo later | tee /data/row /data/new'");
        await _lab.RefuseAsync("lab snapshot create seeded", "already has a snapshot");

        await _lab.RunAsync("lab add; lab wipe m1; lab snapshot restore seeded");

        Assert.Equal("saved", (await _lab.RunAsync("swarm exec db sh -c 'cat /data/*'")).Trim());
        Assert.Equal(["m1", "w1"], _lab.Lab.Running());
        await _lab.ExpectAsync(
            "lab kill w1; lab logs --output logs 2>&1; find logs",
            "containers of w1 are missing",
            "w1/daemon.log",
            "m1/containers"
        );
    }

    [Fact]
    public async Task File_with_a_stack_that_does_not_run_fails_with_the_error_of_the_task()
    {
        await File.WriteAllTextAsync($"{_lab.Folder}/lab.yaml", "managers: 1\nworkers: 0\noffline: true\nstacks: {shop: ./compose.yaml}");
        await File.WriteAllTextAsync(
            $"{_lab.Folder}/compose.yaml",
            "services: {web: {image: busybox, command: absent, deploy: {restart_policy: {condition: none}}}}"
        );

        var up = await Shell.RunAsync(LabFixture.Binary, ["lab", "up", _lab.Name, "--file", $"{_lab.Folder}/lab.yaml"]);

        Assert.Equal(1, up.ExitCode);
        Assert.Contains("\"absent\": executable file not found", up.Error, StringComparison.Ordinal);
    }
}
