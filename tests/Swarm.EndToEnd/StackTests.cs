namespace Swarm.EndToEnd;

/// <summary>Stacks from compose files, with `swarm stack` and `docker stack` in combination.</summary>
public sealed class StackTests(LabFixture lab) : IClassFixture<LabFixture>, IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-stacks-");

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await lab.MakeWholeAsync();
        await SwarmAsync("stack", "rm", "shop");
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Stack_can_be_deployed_listed_by_both_clients_updated_and_removed()
    {
        Write(
            """
            services:
              web:
                image: busybox
                command: sh -c "cat /run/secrets/key /site; sleep infinity"
                stop_signal: SIGKILL
                network_mode: none
                secrets: [key]
                configs: [site]
                deploy: {replicas: 3}
              extra: {image: busybox, command: sleep infinity, stop_signal: SIGKILL, network_mode: none}
            secrets: {key: {file: ./key}}
            configs: {site: {content: "of ${WHO:-nobody}"}}
            """
        );
        File.WriteAllText(Path.Combine(_folder.FullName, "key"), "first");
        await DeployAsync();
        Assert.Equal("shop 2", await lab.DockerOkAsync("m2", "stack", "ls", "--format", "{{.Name}} {{.Services}}"));
        Assert.Equal(
            "shop_extra 1/1\nshop_web 3/3",
            await lab.DockerOkAsync("m2", "stack", "services", "shop", "--format", "{{.Name}} {{.Replicas}}")
        );
        Assert.Equal(4, (await lab.DockerOkAsync("m3", "stack", "ps", "shop", "--format", "{{.Name}}")).Split('\n').Length);
        Assert.Equal(
            "shop",
            await lab.DockerOkAsync(
                "m1",
                "secret",
                "inspect",
                "shop_key",
                "--format",
                "{{index .Spec.Labels \"com.docker.stack.namespace\"}}"
            )
        );

        // Changed content creates a secret with a new name. The old one is kept until no rollback can need it.
        File.WriteAllText(Path.Combine(_folder.FullName, "key"), "second");
        await DeployAsync("--prune");
        Assert.Equal(
            "shop_web",
            await lab.DockerOkAsync("m1", "stack", "services", "shop", "--filter", "name=shop_web", "--format", "{{.Name}}")
        );
        Assert.Equal(
            ["shop_key", "shop_key.2"],
            (await lab.DockerOkAsync("m1", "secret", "ls", "--format", "{{.Name}}")).Split('\n').Order()
        );
        Assert.Equal("secondof nobody", (await SwarmAsync("exec", "shop_web", "cat", "/run/secrets/key", "/site")).Output);
        await DeployAsync();
        Assert.Equal("shop_key\nshop_key.2", await lab.DockerOkAsync("m1", "secret", "ls", "--format", "{{.Name}}"));
        File.WriteAllText(Path.Combine(_folder.FullName, "key"), "third");
        await DeployAsync();
        await lab.UntilAsync("the leader has removed the first version", async () =>
            await lab.DockerOkAsync("m1", "secret", "ls", "--format", "{{.Name}}") == "shop_key.2\nshop_key.3" ? "yes" : null
        );

        var removed = await SwarmAsync("stack", "rm", "shop");
        Assert.True(removed.ExitCode == 0, removed.ToString());
        Assert.Equal("", await lab.DockerOkAsync("m1", "secret", "ls", "--quiet"));
        Assert.Equal("Nothing found in stack: shop", (await SwarmAsync("stack", "rm", "shop")).Error);
    }

    [Fact]
    public async Task Service_waits_for_completed_and_healthy_dependencies()
    {
        File.WriteAllText(Path.Combine(_folder.FullName, ".env"), $"GATE={_folder.FullName}/gate");
        Write(
            """
            services:
              web: {image: busybox, command: sleep infinity, stop_signal: SIGKILL, network_mode: none, depends_on: {migrate: {condition: service_completed_successfully}}}
              migrate:
                image: busybox
                command: sh -c "while [ ! -e /gate/open ]; do sleep 0.1; done"
                network_mode: none
                volumes: ["$GATE:/gate"]
                deploy: {mode: replicated-job, placement: {constraints: [node.hostname==w1]}}
                depends_on: {db: {condition: service_healthy}}
              db:
                image: busybox
                command: sleep infinity
                stop_signal: SIGKILL
                network_mode: none
                volumes: ["$GATE:/gate"]
                healthcheck: {test: ["CMD", "test", "-e", "/gate/healthy"], interval: 1s, start_period: 60s, start_interval: 100ms}
                deploy: {placement: {constraints: [node.hostname==w1]}}
            """
        );
        var gate = Directory.CreateDirectory(Path.Combine(_folder.FullName, "gate")).FullName;
        var deployed = await SwarmAsync("stack", "deploy", "--detach", "-c", Compose, "--resolve-image", "never", "shop");
        Assert.True(deployed.ExitCode == 0, deployed.ToString());
        await WaitForReasonAsync("shop_web", "waiting for service shop_migrate to complete");
        await WaitForReasonAsync("shop_migrate", "waiting for service shop_db to be healthy");
        File.WriteAllText(Path.Combine(gate, "healthy"), "");
        await lab.UntilAsync("the job is running", async () =>
            (await lab.DockerOkAsync("m1", "service", "ps", "shop_migrate", "--format", "{{.CurrentState}}")).StartsWith(
                "Running",
                StringComparison.Ordinal
            )
                ? "yes"
                : null
        );
        await WaitForReasonAsync("shop_web", "waiting for service shop_migrate to complete");

        // The state of dependencies is in the store, so the next leader continues.
        await lab.Lab.KillAsync([await lab.LeaderAsync()], daemonOnly: false, CancellationToken.None);
        File.WriteAllText(Path.Combine(gate, "open"), "");
        var manager = lab.Lab.Running().First(lab.Managers.Contains);
        await lab.RunningAsync(manager, "shop_web", 1);
    }

    [Fact]
    public async Task Stack_deployed_by_docker_can_be_managed_by_swarm()
    {
        Write(
            """
            services:
              web: {image: busybox, command: sleep infinity, stop_signal: SIGKILL, networks: [none], deploy: {replicas: 2}}
            networks: {none: {external: true, name: none}}
            """
        );
        await lab.DockerOkAsync("m1", "stack", "deploy", "--detach=false", "--resolve-image", "never", "-c", Compose, "shop");
        Assert.Contains("shop_web", (await SwarmAsync("stack", "services", "shop")).Output, StringComparison.Ordinal);
        Assert.Equal(
            2,
            (await SwarmAsync("stack", "ps", "shop")).Output.Split('\n').Count(line => line.Contains("shop_web.", StringComparison.Ordinal))
        );
        await DeployAsync();
        Assert.Equal("shop_web 2/2", await lab.DockerOkAsync("m1", "stack", "services", "shop", "--format", "{{.Name}} {{.Replicas}}"));
        await lab.DockerOkAsync("m1", "stack", "rm", "shop");
    }

    [Fact]
    public async Task Rolled_back_deployment_fails_with_the_reason()
    {
        const string Stack =
            "services: {web: {image: busybox, command: COMMAND, stop_signal: SIGKILL, network_mode: none, "
            + "deploy: {update_config: {failure_action: rollback, monitor: 1s}, rollback_config: {monitor: 0s}}}}";
        Write(Stack.Replace("COMMAND", "sleep infinity", StringComparison.Ordinal));
        await DeployAsync();
        Write(Stack.Replace("COMMAND", "\"false\"", StringComparison.Ordinal).Replace("1s", "1m", StringComparison.Ordinal));
        var deployed = await SwarmAsync("stack", "deploy", "-c", Compose, "--detach=false", "--resolve-image", "never", "shop");
        Assert.Equal(1, deployed.ExitCode);
        Assert.StartsWith("service shop_web was rolled back: update rolled back due to failure", deployed.Error, StringComparison.Ordinal);
        const string Command = "{{join .Spec.TaskTemplate.ContainerSpec.Args \" \"}}";
        Assert.Equal("sleep infinity", await lab.DockerOkAsync("m1", "service", "inspect", "shop_web", "--format", Command));
    }

    [Fact]
    public async Task File_for_compose_is_built_and_its_step_runs_again_only_for_a_new_image()
    {
        const string stack = """
            services:
              step:
                build: {dockerfile_inline: "FROM busybox\nARG WORD\nENV WORD=$$WORD", args: {WORD: first}}
                command: sh -c 'wget -q --spider http://shop-web/hostname && echo $$WORD'
                depends_on: {web: {condition: service_healthy}}
                deploy: {placement: {constraints: [node.role==worker]}}
              web:
                image: busybox
                container_name: shop-web
                command: httpd -f -h /etc
                stop_signal: SIGKILL
                tmpfs: ["/tmp:rw,noexec,uid=7,size=1m"]
                healthcheck: {test: "timeout 1 wget -q --spider http://web/hostname", interval: 300ms, retries: 100}
                deploy: {update_config: {monitor: 1ms}}
              last:
                image: busybox
                depends_on: {step: {condition: service_completed_successfully}}
                deploy: {mode: replicated-job}
            networks: {default: {driver: bridge}}
            """;
        Write(stack);
        await DeployAsync();
        await DeployAsync();
        Write(stack.Replace("first", "second", StringComparison.Ordinal));
        await DeployAsync();

        Assert.Equal(["first", "second"], (await SwarmAsync("service", "logs", "--raw", "shop_step")).Output.Trim().Split('\n').Order());
    }

    private string Compose => Path.Combine(_folder.FullName, "compose.yaml");

    private void Write(string compose) => File.WriteAllText(Compose, compose);

    private async Task DeployAsync(params string[] flags)
    {
        var deployed = await SwarmAsync(["stack", "deploy", "-c", Compose, "--detach=false", "--resolve-image", "never", .. flags, "shop"]);
        Assert.True(deployed.ExitCode == 0, deployed + "\n" + lab.Logs());
    }

    private Task WaitForReasonAsync(string service, string reason) =>
        lab.UntilAsync($"{service} is {reason}", async () =>
            (await lab.DockerOkAsync("m1", "service", "ps", service, "--no-trunc", "--format", "{{.Error}}")).Contains(
                reason,
                StringComparison.Ordinal
            )
                ? "yes"
                : null
        );

    private Task<ShellResult> SwarmAsync(params string[] arguments) =>
        Shell.RunAsync(
            LabFixture.Binary,
            arguments,
            ("DOCKER_HOST", lab.Host.Paths(lab.Name, lab.Lab.Running().First(lab.Managers.Contains)).DockerHost)
        );
}
