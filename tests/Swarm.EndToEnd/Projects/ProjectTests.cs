using System.Security.Cryptography;

namespace Swarm.EndToEnd.Projects;

/// <summary>Compose projects on nodes that see neither the client's files nor each other's.</summary>
public sealed class ProjectTests : ProjectLab
{
    [Fact]
    public async Task Files_arrive_with_their_modes_and_a_change_can_be_rolled_back()
    {
        Write("site/run", "#!/bin/sh\ncat /site/app.conf; wc -c </site/large");
        File.SetUnixFileMode($"{Folder}/site/run", (UnixFileMode)0b111_101_000);
        File.WriteAllBytes($"{Folder}/site/large", RandomNumberGenerator.GetBytes(2_000_000));
        Write("app.conf", "one ");
        Compose(
            """
              web:
                <<: *box
                volumes: ["./site:/site:ro", "./app.conf:/site/app.conf"]
                deploy: {<<: *quick, placement: {constraints: [node.role==worker]}}
            """
        );
        Assert.Contains("Sending ./site (2", await DeployAsync(), StringComparison.Ordinal);
        await ExpectAsync("one 2000000", "exec", "shop_web", "/site/run");
        Assert.Empty(Directory.GetFileSystemEntries($"{Lab.Paths("m1").Data}/project-files"));

        Write("app.conf", "one ");
        Assert.Equal("Service shop_web is unchanged", await DeployAsync("--dry-run"));
        Write("app.conf", "two ");
        await DeployAsync();
        await ExpectAsync("two 2000000", "exec", "shop_web", "/site/run");
        await OkAsync("service", "rollback", "-d", "shop_web");
        await ExpectAsync("one 2000000", "exec", "shop_web", "/site/run");
    }

    [Fact]
    public async Task Directory_follows_the_project_until_its_task_writes_and_moves_with_it()
    {
        Write("data/seed", "one");
        Compose("""  db: {<<: *box, volumes: ['./data:/data'], deploy: *quick}""");
        await ConvergeAsync();
        await ExpectAsync("one", "exec", "shop_db", "cat", "/data/seed");
        await LeaveNodeAsync();

        Write("data/seed", "two");
        await DeployAsync();
        await ExpectAsync("two", "exec", "shop_db", "cat", "/data/seed");
        await OkAsync("exec", "shop_db", "sh", "-c", "echo ' order' >/data/table");

        Write("data/seed", "three");
        Follow(await RefusedAsync("./data has changed here, and tasks have written to it"), "data");
        Assert.Contains(
            "the rollback cannot restore ./data",
            (await RunAsync("service", "rollback", "shop_db")).Error,
            StringComparison.Ordinal
        );
        await ConvergeAsync();
        await LeaveNodeAsync();
        await ExpectAsync("two order", "exec", "shop_db", "cat", "/data/seed", "/data/table");
    }

    [Fact]
    public async Task Task_waits_for_the_node_that_has_its_absolute_path()
    {
        Compose("""  db: {<<: *box, volumes: ["/srv/e2e-project:/data"], deploy: *quick}""");
        await DeployAsync();
        await ExpectAsync("order", "exec", "shop_db", "sh", "-c", "echo order | tee /data/table");
        var home = await NodeAsync();
        await OkAsync("service", "rm", "shop_db");
        await OkAsync("node", "update", "--availability", "drain", home);

        await DeployAsync();
        await ExpectAsync($"data is in /srv/e2e-project on node {home}", "service", "ps", "--no-trunc", "shop_db");
        await OkAsync("node", "update", "--availability", "active", home);
        await ExpectAsync("order", "exec", "shop_db", "cat", "/data/table");
        Assert.False(Path.Exists("/srv/e2e-project"));
    }

    [Fact]
    public async Task Socket_and_private_port_belong_to_the_node_also_after_a_restart_of_its_daemon()
    {
        Compose(
            """
              agent:
                <<: *box
                volumes: ["/var/run/docker.sock:/d.sock:ro", "/var/lib/docker/containers:/logs:ro"]
                ports: ["127.0.0.1:8080:80"]
                deploy: {placement: {constraints: [node.role==worker]}}
            """
        );
        await DeployAsync();
        await ExpectAsync("-json.log", "exec", "shop_agent", "find", "/logs");
        using var worker = Lab.Connect("w1");
        var container = await worker.ContainerAsync(Assert.Single(await worker.ContainersAsync(all: true, default)).Id, default);

        await Lab.KillAsync(["w1"], daemonOnly: true, default);
        await Lab.RestartAsync(["w1"], default);
        await ExpectAsync("w1", "-H", $"unix:///proc/{container.State.Pid}/root/d.sock", "info", "-f", "{{.Name}}");
        await ExpectAsync("localhost", Fetch("w1", "127.0.0.1"));
        Assert.Equal(7, (await RunAsync(Fetch("m1", $"{Lab.Address("w1")}"))).ExitCode);

        string[] Fetch(string node, string host) =>
            ["lab", "--lab", Name, "shell", node, "curl", "-sm5", "--noproxy", "*", $"{host}:8080/hosts"];
    }

    [Fact]
    public async Task Dry_run_and_refusal_change_nothing()
    {
        Compose("  web: {<<: *box, environment: [KEY=first], ports: [80:80]}\n  old: *box");
        await DeployAsync();
        await ExpectAsync("first", "exec", "shop_web", "env");
        await ExpectAsync("stable", "service", "history", "shop_web");
        await ExpectAsync("stable", "service", "history", "shop_old");
        var before = await OkAsync("service", "inspect", "shop_web", "shop_old");

        Write("key", "second");
        const string web = "  web: {<<: *box, environment: [KEY=second], ports: [80:80]}\n";
        Compose(web + "  new: {<<: *box, volumes: ['./key:/key:ro']}");
        var described = await DeployAsync("--dry-run", "--prune");
        Assert.Matches("(?s)shop_new.1 would .*start on .*shop_old.1 would .*stop on ", described);
        Assert.StartsWith(
            """
            SERVICE   MOUNT        KIND    WRITES      FAILS OVER   RULES
            new       ./key:/key   files   read-only   yes          read-only, copies
            Would remove service shop_old
            Would send ./key (2.05kB)
            Would update service shop_web, and restart its tasks: Env.KEY
            Would create service shop_new
            """,
            described,
            StringComparison.Ordinal
        );

        Compose(web + "  new: {<<: *box, volumes: ['./key:/key'], ports: [80:80]}");
        var refused = await RunAsync(Deploy("--prune"));
        Assert.Contains("compose.yaml:5: services.new: port '80' is already in use", refused.Error, StringComparison.Ordinal);
        (string Keys, string Error)[] mistakes =
        [
            ("environment: ['KEY=${NOT_SET}']", "variable NOT_SET is not set, so service shop_web would lose what it has in environment"),
            ("hostname: 'web${NOT_SET}'", "would lose what it has in hostname"),
            ("deploy: {replicas: 300}", "Write `ipam: {config: [{subnet: "),
            ("networks: [default]", "exists without the isolation that the file asks for (internal: true)"),
        ];
        foreach (var (keys, error) in mistakes)
        {
            var networks = keys.StartsWith("networks", StringComparison.Ordinal) ? "\nnetworks: {default: {internal: true}}" : "";
            Compose($"  web: {{<<: *box, {keys}}}{networks}");
            Assert.Contains(error, (await RunAsync(Deploy())).Error, StringComparison.Ordinal);
        }

        Assert.Equal((before, ""), (await OkAsync("service", "inspect", "shop_web", "shop_old"), await OkAsync("secret", "ls", "-q")));
    }

    [Fact]
    public async Task Read_only_tasks_share_one_copy_and_a_small_one_is_not_on_the_disk()
    {
        Write("small/key", "#!/bin/sh\necho secret");
        File.SetUnixFileMode($"{Folder}/small/key", (UnixFileMode)0b111_000_000);
        Write("site/large", Convert.ToHexString(RandomNumberGenerator.GetBytes(500_000)));
        Compose("  db: {<<: *box, volumes: ['./small:/small:ro', './site:/site:ro'], deploy: {<<: *quick, replicas: 4}}");
        await ConvergeAsync();
        Assert.Equal((2, ""), ((await FindOnDisksAsync("large")).Split('\n').Length, await FindOnDisksAsync("key")));

        await Lab.KillAsync(["m1"], daemonOnly: true, default);
        await Lab.RestartAsync(["m1"], default);
        foreach (var slot in Enumerable.Range(1, 4))
        {
            await ExpectAsync("secret\n1000000", "exec", $"shop_db.{slot}", "sh", "-c", "/small/key; wc -c </site/large");
        }

        await OkAsync("stack", "rm", "--detach=false", "shop");
        Assert.Equal("", await FindOnDisksAsync("content"));
    }

    [Fact]
    public async Task Project_for_one_machine_stays_together_and_moves_together()
    {
        Compose("  db: {<<: *box, volumes: ['./data:/data'], ports: ['127.0.0.1:8080:80']}\n  proxy: {<<: *box, network_mode: host}");
        Assert.Contains("The project runs on node m1, because db has a loopback port", await DeployAsync(), StringComparison.Ordinal);
        await ExpectAsync("localhost", "exec", "shop_proxy", "wget", "-qO-", "127.0.0.1:8080/hosts");
        await InTaskAsync("echo order >/data/table");

        await RefusedAsync("use one of m1, w1", "--node", "w9");
        await ConvergeAsync("--node", "w1");
        Assert.DoesNotContain("runs on node", await DeployAsync(), StringComparison.Ordinal);
        Assert.Equal(("w1", "w1", "order"), (await NodeAsync(), await NodeAsync("shop_proxy"), await InTaskAsync("cat /data/table")));
    }

    [Fact]
    public async Task Removals_come_last_unless_a_new_service_needs_the_port()
    {
        Compose("  a: {<<: *box, ports: [80:80]}\n  old: *box");
        await DeployAsync();
        Edit("old:", "new:");
        Assert.Matches("(?s)Creating service shop_new.*Removing service shop_old", await DeployAsync("--prune"));
        Edit("  a:", "  b:");
        Assert.Matches("(?s)Removing service shop_a.*Creating service shop_b", await DeployAsync("--prune"));
        Edit("new:", "third:");
        Assert.Contains("service shop_new is not in the compose files", (await RunAsync(Deploy())).Error, StringComparison.Ordinal);
    }

    private async Task LeaveNodeAsync()
    {
        var node = await NodeAsync();
        await OkAsync("node", "update", "--availability", "drain", node);
        await ExpectAsync($"{(node == "m1" ? "w1" : "m1")} Running", "service", "ps", "--format", "{{.Node}} {{.CurrentState}}", "shop_db");
        await OkAsync("node", "update", "--availability", "active", node);
    }
}
