namespace Swarm.EndToEnd;

/// <summary>
/// A stack of two services on an overlay network, with a secret and a config, deployed by `docker stack` and `swarm
/// stack`.
/// </summary>
public sealed class StackNetworkTests(LabFixture lab) : IClassFixture<LabFixture>, IAsyncLifetime
{
    private const string Stack = "pair";
    private const string FetchPage = "printf 'GET /page HTTP/1.0\\r\\n\\r\\n' | nc -w 3 web 80 | tail -n 1";
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-stacks-");

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await lab.MakeWholeAsync();
        await SwarmAsync("stack", "rm", Stack);
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stack_s_services_communicate_can_be_updated_and_are_removed_completely(bool useSwarm)
    {
        File.WriteAllText(Path.Combine(_folder.FullName, "key"), "sesame");
        await DeployAsync(useSwarm, "first");
        await lab.RunningAsync("m2", $"{Stack}_web", 3);
        await lab.RunningAsync("m2", $"{Stack}_probe", 2);
        Assert.Equal(
            "overlay swarm",
            await lab.DockerOkAsync("m1", "network", "inspect", $"{Stack}_front", "--format", "{{.Driver}} {{.Scope}}")
        );
        await WaitForPageAsync("first of sesame");

        // Redeploys with a different environment. Only the affected service's tasks are replaced.
        var probes = await TasksAsync("probe");
        await DeployAsync(useSwarm, "second");
        await WaitForPageAsync("second of sesame");
        Assert.Equal(probes, await TasksAsync("probe"));

        await RemoveAsync(useSwarm);
        foreach (var kind in new[] { "service", "secret", "config", "network" })
        {
            await lab.UntilAsync($"every {kind} of the stack is removed", async () =>
                (await lab.DockerOkAsync("m1", kind, "ls", "--quiet", "--filter", $"label=com.docker.stack.namespace={Stack}")).Length == 0
                    ? "yes"
                    : null
            );
        }

        await lab.UntilAsync("the stack's containers and networks are removed on all nodes", async () =>
        {
            var remaining = (await lab.ContainersAsync($"{Stack}_web")).Concat(await lab.ContainersAsync($"{Stack}_probe")).Count();
            foreach (var node in lab.AllNodes)
            {
                remaining += (await lab.DockerOkAsync(node, "network", "ls", "--quiet", "--filter", $"name={Stack}_front")).Length;
            }

            return remaining == 0 ? "yes" : null;
        });
    }

    private async Task DeployAsync(bool useSwarm, string name)
    {
        var compose = Path.Combine(_folder.FullName, "compose.yaml");
        File.WriteAllText(
            compose,
            $$"""
            version: "3.8"
            services:
              web:
                image: busybox
                command: ["sh", "-c", "mkdir /www; echo $$WHO of $$(cat /run/secrets/key) > /www/$$(cat /site); exec httpd -f -p 80 -h /www"]
                environment: {WHO: {{name}} }
                stop_signal: SIGKILL
                networks: [front]
                secrets: [key]
                configs: [site]
                healthcheck: {test: ["CMD-SHELL", "grep -q ':0050 .* 0A ' /proc/net/tcp /proc/net/tcp6"], interval: 200ms, timeout: 5s, retries: 100}
                deploy: {replicas: 3, update_config: {parallelism: 2, delay: 0s, monitor: 100ms} }
              probe:
                image: busybox
                command: ["sleep", "infinity"]
                stop_signal: SIGKILL
                networks: [front]
                depends_on: [web]
                deploy: {replicas: 2, update_config: {monitor: 100ms} }
            networks: {front: {driver: overlay} }
            secrets: {key: {file: ./key} }
            configs: {site: {file: ./site} }
            """
        );
        File.WriteAllText(Path.Combine(_folder.FullName, "site"), "page");
        string[] arguments = ["stack", "deploy", "-c", compose, "--detach=false", "--resolve-image", "never", Stack];
        var deployed = useSwarm ? await SwarmAsync(arguments) : await lab.DockerAsync("m1", arguments);
        Assert.True(deployed.ExitCode == 0, deployed + "\n" + lab.Logs());
    }

    private async Task RemoveAsync(bool useSwarm)
    {
        var removed = useSwarm ? await SwarmAsync("stack", "rm", Stack) : await lab.DockerAsync("m2", "stack", "rm", Stack);
        Assert.True(removed.ExitCode == 0, removed + "\n" + lab.Logs());
    }

    /// <summary>Waits until a task of each service gets <paramref name="page"/> from the web service by its name.</summary>
    private async Task WaitForPageAsync(string page)
    {
        foreach (var service in new[] { "probe", "web" })
        {
            await lab.UntilAsync($"{service} gets {page}", async () =>
                (await SwarmAsync("exec", $"{Stack}_{service}", "sh", "-c", FetchPage)).Output == page ? "yes" : null
            );
        }
    }

    private async Task<IReadOnlyList<string>> TasksAsync(string service) =>
        [.. (await lab.RunningAsync("m1", $"{Stack}_{service}", 2)).Select(task => task.ID).Order()];

    private Task<ShellResult> SwarmAsync(params string[] arguments) =>
        Shell.RunAsync(
            LabFixture.Binary,
            arguments,
            ("DOCKER_HOST", lab.Host.Paths(lab.Name, lab.Lab.Running().First(lab.Managers.Contains)).DockerHost)
        );
}
