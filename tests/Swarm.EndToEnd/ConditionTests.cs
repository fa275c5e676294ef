namespace Swarm.EndToEnd;

/// <summary>What is broken on a node shows where users look, and clears by itself.</summary>
public sealed class ConditionTests : IAsyncLifetime
{
    private DaemonEnvironment _environment = null!;
    private DaemonProcess _daemon = null!;

    public async ValueTask InitializeAsync()
    {
        _environment = await DaemonEnvironment.OpenAsync(hasRealThresholds: true);
        _daemon = await DaemonProcess.RunAsync(_environment, "node", "--metrics-addr", "127.0.0.1:9323");
        await _daemon.DockerOkAsync("import", _environment.Image, "busybox");
        await _daemon.DockerOkAsync("swarm", "init", "--advertise-addr", "127.0.0.1");
    }

    public async ValueTask DisposeAsync()
    {
        await _daemon.DockerAsync("swarm", "leave", "--force");
        await _daemon.DisposeAsync();
        await _environment.DisposeAsync();
    }

    [Fact]
    public async Task Port_that_is_taken_shows_everywhere_and_is_published_when_it_is_free()
    {
        const string message = "service port 8080/tcp is not published on this node";
        await _daemon.DockerOkAsync(
            "run",
            "-d",
            "--name",
            "other",
            "--network",
            "host",
            "busybox",
            "/bin/busybox",
            "httpd",
            "-f",
            "-p",
            "8080"
        );
        await UntilAsync(() => _environment.InsideAsync("ss", "-ltn"), ":8080");
        await CreateAsync("web", "-p", "8080:80");
        await UntilAsync(() => _daemon.DockerAsync("node", "inspect", "--pretty", "self"), "ss -lnp sport 8080");

        Assert.Contains(message, (await SwarmAsync("node", "ls")).Error);
        Assert.Contains(message, (await SwarmAsync("service", "ps", "web")).Error);
        Assert.Equal("", (await SwarmAsync("node", "ls", "-q")).Error);
        Assert.Contains(message, (await SwarmAsync("top")).Output);
        Assert.Matches($"ports +failure +{message}", (await SwarmAsync("doctor")).Output);
        var metrics = await _environment.InsideAsync("curl", "-s", "127.0.0.1:9323/metrics");
        Assert.Contains("""swarm_node_conditions{topic="ports",level="failure"} 1""", metrics.Output);

        await _daemon.DockerOkAsync("rm", "-f", "other");
        await UntilAsync(() => _environment.InsideAsync("curl", "-sm2", "127.0.0.1:8080"), "404");
        await UntilAsync(EventsAsync, "condition ports\ncondition_cleared ports");
    }

    [Fact]
    public async Task Forwarding_that_is_switched_off_is_reported()
    {
        // Creating the ingress network switches forwarding on. A published port shows that this is over.
        await CreateAsync("web", "-p", "8080:80");
        await UntilAsync(() => _environment.InsideAsync("curl", "-sm2", "127.0.0.1:8080"), "404");
        await _environment.InsideAsync("sysctl", "-w", "net.ipv4.ip_forward=0");
        await UntilAsync(EventsAsync, "condition forwarding");
        await _environment.InsideAsync("sysctl", "-w", "net.ipv4.ip_forward=1");
        await UntilAsync(EventsAsync, "condition_cleared forwarding");
    }

    [Fact]
    public async Task Update_passes_the_address_on_while_others_wait_for_one()
    {
        // Five addresses: one for each service, one for web's task, and two for the three tasks of greedy.
        await _daemon.DockerOkAsync("network", "create", "-d", "overlay", "--subnet", "10.9.0.0/29", "small");
        await CreateAsync("web", "--network", "small");
        await UntilAsync(StatesAsync, "Running Running");
        await CreateAsync("greedy", "--network", "small", "--replicas", "3");
        await UntilAsync(() => SwarmAsync("node", "inspect", "self"), "network small (10.9.0.0/29) has no address left");

        await _daemon.DockerOkAsync("service", "update", "-d", "--force", "web");
        await UntilAsync(() => _daemon.DockerAsync("service", "inspect", "web"), "update completed");
        Assert.Contains("Running Running", (await StatesAsync()).Output);
        await UntilAsync(() => _daemon.DockerAsync("service", "ps", "--no-trunc", "greedy"), "waiting for a free address");

        Task<ShellResult> StatesAsync() => _daemon.DockerAsync("service", "ps", "--format", "{{.DesiredState}} {{.CurrentState}}", "web");
    }

    [Fact]
    public async Task Cause_of_a_service_that_is_down_shows_where_users_look()
    {
        await CreateAsync("exits", "--entrypoint", "/bin/busybox sh -c '/bin/busybox cat /app.conf'");
        await CreateAsync("unplaced", "--constraint", "node.role==workers");
        await CreateAsync("unhealthy", "--health-cmd", "exit 1", "--health-interval", "100ms");
        (string Name, string Text)[] causes =
        [
            ("exits", "can't open"),
            ("unplaced", "none meets node.role==workers"),
            ("unhealthy", "(health check"),
        ];
        foreach (var (name, text) in causes)
        {
            await UntilAsync(() => WarningsAsync("service", "ps", name), text);
            await UntilAsync(() => WarningsAsync("service", "ls"), text);
            await UntilAsync(() => SwarmAsync("top"), text);
        }

        Assert.Matches("^NODE.*\n- +service +", (await SwarmAsync("doctor")).Output);
        Assert.Contains(
            "did you mean swarm.cron?",
            (await SwarmAsync("service", "update", "-d", "--label-add=swarm.corn=@daily", "exits")).Error
        );
        Assert.Contains("use --mount", (await SwarmAsync("service", "create", "-d", "-v", "data:data", "busybox")).Error);

        async Task<ShellResult> WarningsAsync(params string[] arguments) => new(0, (await SwarmAsync(arguments)).Error, "");
    }

    [Fact]
    public async Task Prune_spares_the_image_of_a_service_without_tasks_and_logs_have_a_limit_unless_it_is_switched_off()
    {
        await _daemon.DockerOkAsync("import", "--change", "ENV A=1", _environment.Image, "idle");
        await _daemon.DockerOkAsync("import", "--change", "ENV A=2", _environment.Image, "unused");
        await _daemon.DockerOkAsync("service", "create", "-d", "--no-resolve-image", "--replicas=0", "idle");
        Assert.Equal("map[max-file:5 max-size:10m]", await LogOptionsAsync("limited"));

        await _daemon.DockerOkAsync("system", "prune", "--all", "--force");

        Assert.Equal(["busybox", "idle"], (await _daemon.DockerOkAsync("images", "--format", "{{.Repository}}")).Split('\n').Order());
        Assert.Equal("off", (await SwarmAsync("system", "cleanup", "off")).Output);
        Assert.Equal("map[]", await LogOptionsAsync("free"));

        async Task<string> LogOptionsAsync(string name)
        {
            await CreateAsync(name);
            await UntilAsync(() => _daemon.DockerAsync("ps"), name + ".1");
            var id = await _daemon.DockerOkAsync("ps", "-qf", $"name={name}.1");
            return await _daemon.DockerOkAsync("inspect", "-f", "{{.HostConfig.LogConfig.Config}}", id);
        }
    }

    private Task<string> CreateAsync(string name, params string[] flags) =>
        _daemon.DockerOkAsync([
            "service",
            "create",
            "-d",
            "--no-resolve-image",
            "--stop-grace-period",
            "0s",
            "--name",
            name,
            .. flags,
            "busybox",
            "/bin/busybox",
            "httpd",
            "-f",
        ]);

    private Task<ShellResult> EventsAsync() =>
        _daemon.DockerAsync(
            "events",
            "--since=1h",
            "--until=0s",
            "-f",
            "event=condition",
            "-f",
            "event=condition_cleared",
            "--format={{.Action}} {{.Actor.Attributes.topic}}"
        );

    private Task<ShellResult> SwarmAsync(params string[] arguments) =>
        Shell.RunAsync(LabFixture.Binary, arguments, ("DOCKER_HOST", _daemon.Host));

    private async Task UntilAsync(Func<Task<ShellResult>> command, string text)
    {
        ShellResult? last = null;
        await Waiting.UntilAsync(text, CheckAsync, () => $"{last}\n{_daemon.Log}");

        async Task<ShellResult?> CheckAsync()
        {
            last = await command();
            return last.Output.Contains(text, StringComparison.Ordinal) ? last : null;
        }
    }
}
