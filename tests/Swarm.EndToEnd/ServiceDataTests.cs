namespace Swarm.EndToEnd;

/// <summary>The commands of docs/reference/volumes.md, with real nodes. The simulator tries the faults.</summary>
public sealed class ServiceDataTests(LabFixture lab) : IClassFixture<LabFixture>, IAsyncLifetime
{
    /// <summary>The last line is written while the task stops, so only the last pass of a move can have it.</summary>
    private const string Server =
        "trap 'echo stopped on $NODE >>/data/log; exit' TERM; echo started on $NODE >>/data/log; sleep infinity & wait";

    private readonly string _volume = $"data-{Guid.NewGuid():N}";
    private readonly string _backups = Directory.CreateTempSubdirectory("data-e2e-").FullName;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await lab.MakeWholeAsync();
        Directory.Delete(_backups, recursive: true);
    }

    [Fact]
    public async Task Drain_and_scale_do_what_their_dry_runs_have_said()
    {
        await CreateOnAsync("w1");
        await OkAsync("service update -d --constraint-add node.role==worker db");
        await OkAsync("service create -d --name web --replicas 0 --stop-signal KILL busybox sleep infinity");

        var drain = await OkAsync("node update --dry-run --availability drain --wait w1");
        Assert.Matches("db.1 would (probably )?move from w1 to w2", drain);
        Assert.Contains($"Data of db would move from w1 to w2: volume {_volume}", drain);
        Assert.Matches("Service db would (probably )?have no running task for a while", drain);
        Assert.Equal("active", await OkAsync("node inspect --format {{.Spec.Availability}} w1"));
        await OkAsync("node update --availability drain --wait w1");
        await LogAsync("started on w1, stopped on w1, started on w2");

        var scale = await OkAsync("service scale --dry-run web=1");
        Assert.Equal("", await OkAsync("service ps -q web"));
        Assert.DoesNotContain("dry-run", await OkAsync("audit"));
        await OkAsync("service scale web=1");
        Assert.Equal("web.1 would start on " + await OkAsync("service ps --format {{.Node}} web"), scale);

        Assert.Equal("db.1 is on w2: its data was there", await OkAsync("service why db"));
        await OkAsync("service create -d --name picky --constraint node.hostname==w1 busybox sleep infinity");
        await ShowsAsync("service why picky", text => text.Contains("  w1: drained, ", StringComparison.Ordinal));
        Assert.Contains("fit on w1 if you run `swarm node update --availability active w1`", await OkAsync("service why picky"));
    }

    [Fact]
    public async Task Data_moves_with_a_constraint_a_command_and_a_drain()
    {
        await CreateOnAsync("w1");

        await OkAsync("service update -d --constraint-add node.hostname==m2 db");
        await LogAsync("started on w1, stopped on w1, started on m2");
        Assert.Contains("scheduling constraints not satisfied", await RefusalAsync($"volume move {_volume} w2"));
        await OkAsync("service update -d --constraint-rm node.hostname==m2 db");
        Assert.EndsWith($"volume {_volume} is on node w2", await OkAsync($"volume move {_volume} w2"));
        await LogAsync("started on w1, stopped on w1, started on m2, stopped on m2, started on w2");
        await CopiesAsync("w2:current:db.1, m2:aside:, w1:aside:");
        await OkAsync("service update -d --constraint-add node.role==worker db");
        await OkAsync("node update --availability drain w2");
        await LogAsync("started on w1, stopped on w1, started on m2, stopped on m2, started on w2, stopped on w2, started on w1");

        await CopiesAsync("w1:current:db.1, m2:aside:, w2:aside:");
        var stopped = await lab.DockerOkAsync("w2", "ps", "-aq", "-f", $"volume={_volume}");
        Assert.Contains("is not on this node any more", (await lab.DockerAsync("w2", "start", stopped)).Error);
        Assert.DoesNotContain(_volume, await lab.DockerOkAsync("w2", "volume", "ls"));
        Assert.Matches($@"{_volume} +w1 +current +4KiB +db\.1", await OkAsync("top"));
        await OkAsync($"volume discard {_volume} m2");
        await CopiesAsync("w1:current:db.1, w2:aside:");
        Assert.Contains("has no copy", await RefusalAsync($"volume discard {_volume} w1"));
    }

    [Fact]
    public async Task A_move_stops_no_task_while_another_container_uses_the_volume()
    {
        await CreateOnAsync("w1");
        var other = await lab.DockerOkAsync("w1", "run", "-d", "--name", _volume, "-v", $"{_volume}:/data", "busybox", "sleep", "infinity");

        var refusal = await RefusalAsync($"volume move {_volume} w2");

        await lab.DockerOkAsync("w1", "rm", "-f", other);
        Assert.Contains($"did not move to node w2: container {_volume} runs with", refusal);
        await LogAsync("started on w1");
        Assert.Empty(await OkAsync($"volume move --detach {_volume} w2"));
        await LogAsync("started on w1, stopped on w1, started on w2");
    }

    [Fact]
    public async Task A_task_waits_for_a_lost_node_until_a_backup_replaces_its_data()
    {
        await CreateOnAsync("w1");
        var saved = await OkAsync($"backup {_backups} --volume {_volume} --pause");
        Assert.Matches($@"^Froze the containers of {_volume} for \d+\.\d\d s\nSaved \S+_w1--service--", saved);
        await OkAsync("exec db sh -c", "echo after the backup >>/data/log");
        Assert.Contains("is not lost", await RefusalAsync($"volume recover {_volume} --empty"));

        await lab.Lab.KillAsync(["w1"], daemonOnly: false, CancellationToken.None);
        await ShowsAsync("service ps --no-trunc db", text => text.Contains($"waiting for volume {_volume}: its node w1 is down"));
        await OkAsync($"volume recover {_volume} --empty --node m3");
        await LogAsync("started on m3");
        var good = Path.GetFileName(Assert.Single(Directory.GetFiles(_backups)));
        Assert.DoesNotContain("Deleted", await OkAsync($"backup {_backups} --volume {_volume} --keep 1"));
        Assert.Contains("choose with --origin", await RefusalAsync($"restore {_backups} --volume {_volume} --replace"));
        await OkAsync($"restore {_backups} --name {good} --replace --node w2");
        await LogAsync("started on w1, started on w2");
        Assert.Contains("Deleted", await OkAsync($"backup {_backups} --volume {_volume} --keep 1"));

        await lab.Lab.RestartAsync(["w1"], CancellationToken.None);
        await CopiesAsync("w2:current:db.1, m3:aside:, w1:aside:");
        await OkAsync($"volume recover {_volume} --existing --node w1");
        await LogAsync("started on w1, after the backup, started on w1");
    }

    [Fact]
    public async Task Data_survives_a_prune_and_its_standby_takes_over_when_the_disk_is_lost()
    {
        await CreateOnAsync("w1");
        Assert.Contains("swarm.volume=shared", await RefusalAsync("service scale -d db=2"));
        await OkAsync("service update -d --label-add swarm.volume.standby=1h --constraint-add node.role==worker db");
        await ShowsAsync($"volume ls --cluster -f node=w2 -f name={_volume}", text => text.EndsWith(" s old"));
        await OkAsync("service scale -d db=0");
        await ShowsAsync($"-H {lab.Lab.Paths("w1").DockerHost} volume ls -q -f dangling=true -f name={_volume}", text => text == _volume);
        Assert.DoesNotContain(_volume, await lab.DockerOkAsync("w1", "volume", "prune", "-f", "--filter", "all=true"));

        Directory.Delete($"{lab.Lab.Paths("w1").Data}/volumes/{_volume}", recursive: true);
        await OkAsync("service scale -d db=1");

        await ShowsAsync("service ps --no-trunc db", text => text.Contains("its data is missing on node w1") && text.Contains("--standby"));
        Assert.Contains("cannot be read now", await RefusalAsync($"backup {_backups} --volume {_volume}"));
        Assert.Contains("has every write from before", await OkAsync($"volume recover {_volume} --standby"));
        await LogAsync("started on w1, started on w2");
    }

    [Fact]
    public async Task Members_that_need_each_other_get_a_hint_and_become_healthy_with_the_label()
    {
        await OkAsync("network create -d overlay members");
        await OkAsync(
            "service create -d --name member --replicas 2 --network members --stop-signal KILL --restart-delay 100ms "
                + "--health-interval 300ms --health-retries 10 --health-cmd",
            "timeout 1 wget -q -O /dev/null http://member/hostname",
            "busybox",
            "httpd",
            "-f",
            "-h",
            "/etc"
        );

        await ShowsAsync("node inspect m1 m2 m3", text => text.Contains("swarm.discovery=starting"));
        await OkAsync("service update -d --label-add swarm.discovery=starting member");

        await lab.RunningAsync("m1", "member", 2);
        await lab.MakeWholeAsync();
        await OkAsync("network rm members");
    }

    private async Task CreateOnAsync(string node)
    {
        await OkAsync(
            $"service create -d --name db --mount src={_volume},dst=/data --constraint node.hostname=={node} -e",
            "NODE={{.Node.Hostname}}",
            "busybox",
            "sh",
            "-c",
            Server
        );
        await LogAsync($"started on {node}");
        await OkAsync($"service update -d --constraint-rm node.hostname=={node} db");
    }

    private Task LogAsync(string lines) => ShowsAsync("exec db cat /data/log", text => text == lines);

    private Task CopiesAsync(string lines) =>
        ShowsAsync("volume ls --cluster --format {{.Node}}:{{.State}}:{{.Users}} -f name=" + _volume, text => text == lines);

    private async Task ShowsAsync(string words, Func<string, bool> isExpected)
    {
        ShellResult? last = null;
        await Waiting.UntilAsync(
            words,
            async () =>
            {
                last = await RunAsync(words);
                return isExpected(last.Output.Trim().Replace("\n", ", ")) ? last : null;
            },
            () => $"{last}\n{lab.Logs()}"
        );
    }

    private Task<ShellResult> RunAsync(string words, params string[] more) =>
        Shell.RunAsync(
            LabFixture.Binary,
            [.. words.Split(' '), .. more],
            ("DOCKER_HOST", lab.Lab.Paths("m1").DockerHost),
            ("SWARM_BACKUP_PASSPHRASE", "word")
        );

    private async Task<string> OkAsync(string words, params string[] more)
    {
        var result = await RunAsync(words, more);
        Assert.True(result.ExitCode == 0, $"{words}: {result}\n{lab.Logs()}");
        return result.Output.Trim();
    }

    private async Task<string> RefusalAsync(string words)
    {
        var result = await RunAsync(words);
        Assert.True(result.ExitCode == 1, $"{words}: {result}");
        return result.Error;
    }
}
