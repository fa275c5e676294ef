using System.Security.Cryptography;
using Swarm.Lab;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd;

/// <summary>Compose projects on nodes that see neither the client's files nor each other's.</summary>
public sealed class ProjectTests : IAsyncLifetime
{
    private const string Name = "e2e-project";
    private const string Box = """
        x-box: &box {image: busybox, command: httpd -f -h /etc, stop_signal: SIGKILL}
        x-quick: &quick {update_config: {monitor: 1ms, parallelism: 0}, rollback_config: {monitor: 1ms, parallelism: 0}}
        services:

        """;

    private readonly LabHost _host = LabHost.Default(TimeProvider.System);
    private readonly string _folder = Directory.CreateTempSubdirectory("swarm-project-").FullName;
    private LabApi _lab = null!;

    public async Task InitializeAsync()
    {
        var options = new LabOptions
        {
            Name = Name,
            Binary = LabFixture.Binary,
            Managers = 1,
            Workers = 1,
            Offline = true,
            SeparateDisks = true,
        };
        _lab = await LabApi.UpAsync(_host, options, _ => { }, default);
    }

    public async Task DisposeAsync()
    {
        await LabApi.DownAsync(_host, Name, default);
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Files_arrive_with_their_modes_and_a_change_can_be_rolled_back()
    {
        Write("site/run", "#!/bin/sh\ncat /site/app.conf; wc -c </site/large");
        File.SetUnixFileMode($"{_folder}/site/run", (UnixFileMode)0b111_101_000);
        File.WriteAllBytes($"{_folder}/site/large", RandomNumberGenerator.GetBytes(2_000_000));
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
        Assert.Empty(Directory.GetFileSystemEntries($"{_lab.Paths("m1").Data}/project-files"));

        Write("app.conf", "one ");
        Assert.Matches("^What a task writes to ./app.conf ends .*\nService shop_web is unchanged$", await DeployAsync("--dry-run"));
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
        Compose("""  db: {<<: *box, volumes: ["./data:/data"], deploy: *quick}""");
        await DeployAsync();
        await ExpectAsync("one", "exec", "shop_db", "cat", "/data/seed");
        await LeaveNodeAsync();

        Write("data/seed", "two");
        await DeployAsync();
        await ExpectAsync("two", "exec", "shop_db", "cat", "/data/seed");
        await OkAsync("exec", "shop_db", "sh", "-c", "echo ' order' >/data/table");

        Write("data/seed", "three");
        Assert.Contains("Service shop_db is unchanged", await DeployAsync("--dry-run"), StringComparison.Ordinal);
        await OkAsync("service", "rollback", "shop_db");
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
        using var worker = _lab.Connect("w1");
        var container = await worker.ContainerAsync(Assert.Single(await worker.ContainersAsync(all: true, default)).Id, default);

        await _lab.KillAsync(["w1"], daemonOnly: true, default);
        await _lab.RestartAsync(["w1"], default);
        await ExpectAsync("w1", "-H", $"unix:///proc/{container.State.Pid}/root/d.sock", "info", "-f", "{{.Name}}");
        await ExpectAsync("localhost", Fetch("w1", "127.0.0.1"));
        Assert.Equal(7, (await RunAsync(Fetch("m1", $"{_lab.Address("w1")}"))).ExitCode);

        static string[] Fetch(string node, string host) =>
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
        Assert.Equal(
            """
            Would remove service shop_old
            Would send ./key (2.05kB)
            Would update service shop_web, and restart its tasks: Env.KEY
            Would create service shop_new
            """,
            await DeployAsync("--dry-run", "--prune")
        );

        Compose(web + "  new: {<<: *box, volumes: ['./key:/key'], ports: [80:80]}");
        var refused = await RunAsync(Deploy("--prune"));
        Assert.Contains("compose.yaml:5: services.new: port '80' is already in use", refused.Error, StringComparison.Ordinal);
        Assert.Equal((before, ""), (await OkAsync("service", "inspect", "shop_web", "shop_old"), await OkAsync("secret", "ls", "-q")));
    }

    private async Task LeaveNodeAsync()
    {
        var node = await NodeAsync();
        await OkAsync("node", "update", "--availability", "drain", node);
        await ExpectAsync($"{(node == "m1" ? "w1" : "m1")} Running", "service", "ps", "--format", "{{.Node}} {{.CurrentState}}", "shop_db");
        await OkAsync("node", "update", "--availability", "active", node);
    }

    private Task<string> NodeAsync() => OkAsync("service", "ps", "-f", "desired-state=running", "--format", "{{.Node}}", "shop_db");

    private void Compose(string services) => Write("compose.yaml", Box + services);

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{_folder}/{name}")!);
        File.WriteAllText($"{_folder}/{name}", text);
    }

    private string[] Deploy(params string[] flags) =>
        ["stack", "deploy", "-c", $"{_folder}/compose.yaml", "--resolve-image", "never", .. flags, "shop"];

    private Task<string> DeployAsync(params string[] flags) => OkAsync(Deploy(flags));

    private async Task ExpectAsync(string text, params string[] arguments)
    {
        ShellResult? last = null;
        await Waiting.UntilAsync(
            $"{string.Join(' ', arguments)} prints {text}",
            async () =>
            {
                last = await RunAsync(arguments);
                return last.Output.Contains(text, StringComparison.Ordinal) ? last : null;
            },
            () => $"{last}"
        );
    }

    private async Task<string> OkAsync(params string[] arguments)
    {
        var result = await RunAsync(arguments);
        Assert.True(result.ExitCode == 0, $"{string.Join(' ', arguments)}: {result}");
        return result.Output;
    }

    private Task<ShellResult> RunAsync(string[] arguments) =>
        Shell.RunAsync(LabFixture.Binary, arguments, ("DOCKER_HOST", _lab.Paths("m1").DockerHost));
}
