using System.Text.RegularExpressions;

namespace Swarm.EndToEnd.Projects;

/// <summary>What a task has written stays with it, however its mount is spelled. What none has written keeps none from starting.</summary>
public sealed class WrittenDataTests : ProjectLab
{
    private const string Database = "  db: {<<: *box, image: store, volumes: ['./init:/init'], deploy: *quick}";
    private const string Unwritten = "no task has written to it";

    [Fact]
    public async Task Volume_of_an_image_moves_in_a_drain_and_has_a_standby_and_a_backup()
    {
        var volume = await StartDatabaseAsync();
        await OkAsync("node", "update", "--availability", "drain", "--wait", "w1");
        await RunsOnAsync("m1");
        Assert.Equal("row", await InTaskAsync("cat /image/table"));
        Assert.Matches($"m1 +volume +{volume} +shop_db", await OkAsync("node", "data"));

        await OkAsync("node", "update", "--availability", "active", "w1");
        var labelled = await RunAsync("service", "update", "--quiet", "--label-add", "swarm.volume.standby=1s", "shop_db");
        Assert.Equal((0, ""), (labelled.ExitCode, labelled.Error));
        await ExpectAsync("s old", "volume", "ls", "--cluster", "-f", $"name={volume}");

        Write("passphrase", "correct horse battery staple");
        var backup = await RunAsync("backup", "--all", "--passphrase-file", $"{Folder}/passphrase", $"{Folder}/backups/");
        Assert.True(backup is { ExitCode: 0, Error: "" } && backup.Output.Contains(volume, StringComparison.Ordinal), $"{backup}");
    }

    [Theory]
    [InlineData("recover", "row")]
    [InlineData("discard", "")]
    public async Task Failover_of_a_replica_that_was_single_is_a_failure_until_somebody_chooses(string choice, string rows)
    {
        await StartDatabaseAsync(Database.Replace("./init:/init", "./init:/init:ro", StringComparison.Ordinal));
        await OkAsync("service", "scale", "shop_db=2");
        await Lab.KillAsync(["w1"], daemonOnly: false, default);
        await ExpectAsync("shop_db.1 m1 Running", "service", "ps", "--format", "{{.Name}} {{.Node}} {{.CurrentState}}", "shop_db");
        Assert.Equal("/init/seed", await InTaskAsync("find /image /init -type f", "shop_db.1"));
        await ExpectAsync("shop_db has failed over without its data in /image, which is on node w1", "doctor");
        Assert.Contains("shop_db", (await RunAsync("node", "rm", "w1")).Error, StringComparison.Ordinal);

        await Lab.RestartAsync(["w1"], default);
        await ExpectAsync("w1 diverged", "volume", "ls", "--cluster", "--format", "{{.Node}} {{.State}}");
        await PruneAsync();
        var advice = Regex.Match(await ExpectAsync("has failed over", "doctor"), $"`swarm (volume {choice} [^`]+)`");
        await OkAsync(advice.Groups[1].Value.Split(' '));
        await ExpectNoAsync("has failed over", "doctor");
        await ConvergeAsync();
        Assert.Equal(rows, await InTaskAsync("cat /image/table 2>/dev/null || true", "shop_db.1"));
    }

    [Fact]
    public async Task Unwritten_source_fails_over_with_all_its_services_and_a_written_one_waits()
    {
        Write("site.conf", "settings");
        Write("uploads/logo", "1");
        Compose(
            """
              a: &reader {<<: *box, volumes: ['./site.conf:/site.conf'], deploy: *quick}
              b: *reader
              db: {<<: *box, volumes: ['./uploads:/uploads'], deploy: *quick}
            """
        );
        Assert.Matches("(?s)undeclared .* until a task writes.*Services a, b run on one node", await ConvergeOnWorkerAsync());
        await InTaskAsync("echo cat >/uploads/photo");
        await ExpectNoAsync(Unwritten, "volume", "ls", "--cluster", "-f", "name=uploads");

        await Lab.KillAsync(["w1"], daemonOnly: false, default);
        await RunsOnAsync("m1", "shop_a");
        await RunsOnAsync("m1", "shop_b");
        Assert.Equal("settings", await InTaskAsync("cat /site.conf", "shop_b"));
        await ExpectAsync("waiting for volume shop_dir_uploads", "service", "ps", "--no-trunc", "shop_db");

        await Lab.RestartAsync(["w1"], default);
        await ExpectAsync("cat", "exec", "shop_db", "cat", "/uploads/photo");
        var copies = await ExpectAsync(
            "deleted after",
            "volume",
            "ls",
            "--cluster",
            "-f",
            "name=site",
            "--format",
            "{{.Node}} {{.Users}} {{.Note}}"
        );
        Assert.StartsWith($"m1 shop_a.1,shop_b.1 {Unwritten}\nw1  deleted after", copies, StringComparison.Ordinal);
        await ExpectNoAsync("site.conf", "doctor");
    }

    [Fact]
    public async Task Write_that_turns_up_after_a_failover_is_kept_and_reported()
    {
        Write("uploads/logo", "1");
        Compose("  db: {<<: *box, volumes: ['./uploads:/uploads'], deploy: *quick}");
        await ConvergeOnWorkerAsync();
        await Lab.PartitionAsync(["w1"], default);
        await RunsOnAsync("m1");

        // A node that returns before the replacement has taken over keeps its task and its volume.
        await ExpectAsync("m1 current", "volume", "ls", "--cluster", "-f", "name=uploads", "--format", "{{.Node}} {{.State}}");
        string[] worker = ["-H", Lab.Paths("w1").DockerHost];
        await OkAsync([.. worker, "exec", await OkAsync([.. worker, "ps", "-q"]), "sh", "-c", "echo cat >/uploads/photo"]);

        await Lab.HealAsync(default);
        var advice = await ExpectAsync("volume shop_dir_uploads has earlier data that is set aside", "doctor");
        await OkAsync(Regex.Match(advice, "`swarm (volume recover [^`]+)`").Groups[1].Value.Split(' '));
        await ExpectAsync("cat", "exec", "shop_db", "cat", "/uploads/photo");
    }

    /// <summary>b writes only when it stops, as Redis may, so its node cannot have reported a write when the move is planned.</summary>
    [Fact]
    public async Task Conflicting_constraints_give_each_task_the_files_and_move_its_own_data()
    {
        await BuildStoreAsync();
        Write("cookie", "secret");
        Compose(
            """
              a: {<<: *box, image: store, volumes: ['./cookie:/cookie'], deploy: {<<: *quick, placement: {constraints: [node.id!=a]}}}
              b:
                image: store
                command: sh -c "trap 'echo queue >>/image/b; exit' TERM; touch /ready; sleep 600 & wait"
                volumes: ['./cookie:/cookie']
                deploy: {<<: *quick, placement: {constraints: [node.id!=b]}}
            """
        );
        await ConvergeOnWorkerAsync();
        await ExpectAsync("/ready", "exec", "shop_b", "ls", "/ready");
        await ExpectAsync(Unwritten, "volume", "ls", "--cluster", "-f", "name=shop_b", "--format", "{{.Note}}");
        Edit("node.id!=a", "node.hostname==w1");
        Edit("node.id!=b", "node.hostname==m1");
        await ConvergeAsync();
        Assert.Equal(("w1", "m1"), (await NodeAsync("shop_a"), await NodeAsync("shop_b")));
        Assert.Equal("queue\nsecret", await InTaskAsync("cat /image/b /cookie", "shop_b"));

        await ExpectAsync("/ready", "exec", "shop_b", "ls", "/ready");
        Edit("node.hostname==m1", "node.hostname==w1");
        await ConvergeAsync();
        Assert.Equal("queue\nqueue\nsecret", await InTaskAsync("cat /image/b /cookie", "shop_b"));
        string[] list = ["volume", "ls", "--cluster", "-f", "name=cookie", "-f", "state=current", "--format", "{{.Node}} {{.Users}}"];
        await UntilAsync("shows one volume", copies => copies == "w1 shop_a.1,shop_b.1", list);
    }

    [Fact]
    public async Task Services_with_paths_on_different_nodes_do_not_take_an_unwritten_source_from_each_other()
    {
        Write("cookie", "secret");
        await OkAsync("run", "--rm", "-v", "/srv/e2e-a:/p", "busybox", "touch", "/p/a");
        await OkAsync("-H", Lab.Paths("w1").DockerHost, "run", "--rm", "-v", "/srv/e2e-b:/p", "busybox", "touch", "/p/b");
        Compose(
            """
              a: {<<: *box, volumes: ['./cookie:/cookie', '/srv/e2e-a:/p'], deploy: *quick}
              b: {<<: *box, volumes: ['./cookie:/cookie', '/srv/e2e-b:/p'], deploy: *quick}
            """
        );
        await ConvergeAsync();
        await ExpectAsync(
            "m1 shop_a.1\nw1 shop_b.1",
            "volume",
            "ls",
            "--cluster",
            "-f",
            "state=current",
            "--format",
            "{{.Node}} {{.Users}}"
        );
        Assert.Equal(2, (await OkAsync("stack", "ps", "-q", "shop")).Split('\n').Length);
    }

    [Fact]
    public async Task Task_with_data_keeps_its_host_name_and_one_without_gets_its_id()
    {
        await BuildStoreAsync();
        Compose(
            """
              db: {<<: *box, image: store, deploy: *quick}
              own: {<<: *box, image: store, hostname: mine, deploy: *quick}
              web: {<<: *box, deploy: *quick}
            """
        );
        await ConvergeAsync();
        await OkAsync("service", "update", "--force", "shop_db");
        Assert.Equal(
            ("shop-db", "mine"),
            (await InTaskAsync("hostname -i >/dev/null && hostname"), await InTaskAsync("hostname", "shop_own"))
        );
        Assert.Matches("^[0-9a-f]{12}$", await InTaskAsync("hostname", "shop_web"));
    }

    [Fact]
    public async Task Health_check_does_not_stop_a_first_import_and_the_deployment_fails_at_its_deadline()
    {
        Write("data/.gitkeep", "");
        Compose(
            """
              db:
                <<: *box
                command: sh -c 'echo started >>/data/starts; exec httpd -f'
                volumes: ['./data:/data']
                healthcheck: {test: test -e /data/done, interval: 100ms, retries: 1}
                deploy: {<<: *quick, labels: [swarm.update.timeout=3s], restart_policy: {delay: 100ms}}
            """
        );
        var result = await RunAsync(Deploy("--detach=false"));
        Assert.Equal(1, result.ExitCode);
        Assert.Matches("did not become healthy within 3s: .* began with empty data", result.Error);
        await ExpectAsync("may still be importing", "doctor");

        await Lab.KillAsync([await NodeAsync()], daemonOnly: true, default);
        await Lab.RestartAsync(["m1", "w1"], default);
        await ExpectAsync("done", "exec", "shop_db", "sh", "-c", "echo done | tee /data/done");
        await ConvergeAsync();
        Assert.Equal("started", await InTaskAsync("cat /data/starts; rm /data/done"));
        await ExpectAsync("unhealthy container", "service", "ps", "--no-trunc", "shop_db");
    }

    /// <summary>Returns the name of its anonymous volume.</summary>
    private async Task<string> StartDatabaseAsync(string service = Database)
    {
        await BuildStoreAsync();
        Write("init/seed", "1");
        Compose(service);
        await ConvergeOnWorkerAsync();

        // Before the node's first report, a volume looks like one that was written to.
        await ExpectAsync(Unwritten, "volume", "ls", "--cluster", "-f", "name=shop_db_");
        await InTaskAsync("echo row >/image/table");
        await UntilAsync(
            "shows the write",
            list => list.Contains("shop_db_") && !list.Contains(Unwritten),
            "volume",
            "ls",
            "--cluster",
            "-f",
            "name=shop_db_"
        );
        return await OkAsync("volume", "ls", "--cluster", "-q", "-f", "name=shop_db_");
    }
}
