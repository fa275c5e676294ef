using System.Diagnostics;

namespace Swarm.EndToEnd;

/// <summary>Secrets, configs, logs, execs and jobs across nodes.</summary>
public sealed class ServiceKindsTests(LabFixture lab) : IClassFixture<LabFixture>, IAsyncLifetime
{
    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await lab.MakeWholeAsync();
        foreach (var kind in new[] { "secret", "config" })
        {
            foreach (var id in (await lab.DockerOkAsync("m1", kind, "ls", "--quiet")).Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                await lab.DockerOkAsync("m1", kind, "rm", id);
            }
        }
    }

    [Fact]
    public async Task Secret_is_available_only_to_the_service_s_tasks()
    {
        await CreateAsync("secret", "password", "hunter2");
        await CreateAsync("config", "site", "slot={{.Task.Slot}} pw={{secret \"password\"}}", "--template-driver", "golang");
        await lab.DockerOkAsync(
            "m1",
            "service",
            "create",
            "--quiet",
            "--update-monitor=1ms",
            "--name",
            "vault",
            "--replicas",
            "2",
            "--replicas-max-per-node=1",
            "--constraint",
            "node.role==worker",
            "--stop-signal",
            "SIGKILL",
            "--secret",
            "source=password,mode=0400",
            "--config",
            "source=site,target=/etc/site",
            "busybox",
            "sleep",
            "infinity"
        );
        Assert.Equal("hunter2", await ExecAsync("vault.1", "cat", "/run/secrets/password"));
        Assert.Equal("slot=2 pw=hunter2", await ExecAsync("vault.2", "cat", "/etc/site"));
        Assert.Contains("tmpfs", await ExecAsync("vault.1", "grep", "/run/secrets/password", "/proc/mounts"), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", await lab.DockerOkAsync("m1", "secret", "inspect", "password"), StringComparison.Ordinal);
        Assert.Equal(["w1", "w2"], NodesWithTaskFiles());

        var refused = await lab.DockerAsync("m1", "secret", "rm", "password");
        Assert.Contains("secret 'password' is in use by the following service: vault", refused.Error, StringComparison.Ordinal);

        await lab.DockerOkAsync("m1", "service", "rm", "vault");
        await lab.UntilAsync("the files of all tasks are removed", () => Task.FromResult(NodesWithTaskFiles().Count == 0 ? "yes" : null));
        await lab.DockerOkAsync("m1", "secret", "rm", "password");
    }

    [Fact]
    public async Task Service_logs_include_all_nodes()
    {
        await lab.DockerOkAsync(
            "m1",
            "service",
            "create",
            "--quiet",
            "--update-monitor=1ms",
            "--name",
            "chat",
            "--mode",
            "global",
            "--stop-signal",
            "SIGKILL",
            "busybox",
            "sh",
            "-c",
            "echo hello; echo oops >&2; sleep 1000"
        );
        await lab.UntilAsync("the logs have a line from every node", async () =>
            (await lab.DockerOkAsync("m2", "service", "logs", "chat"))
                .Split('\n')
                .Count(line => line.EndsWith("| hello", StringComparison.Ordinal)) == 5
                ? "yes"
                : null
        );
        await lab.UntilAsync("the logs have an error from every node", async () =>
        {
            var errors = (await lab.DockerAsync("m3", "service", "logs", "--raw", "chat")).Error;
            return errors.Split('\n').Count(line => line == "oops") == 5 ? errors : null;
        });
    }

    [Fact]
    public async Task Exec_works_across_nodes_and_returns_the_exit_code()
    {
        await lab.DockerOkAsync(
            "m1",
            "service",
            "create",
            "--quiet",
            "--update-monitor=1ms",
            "--name",
            "far",
            "--constraint",
            "node.hostname==w2",
            "--stop-signal",
            "SIGKILL",
            "busybox",
            "sleep",
            "infinity"
        );
        var failed = await SwarmAsync("exec", "far", "sh", "-c", "echo out; echo err >&2; exit 7");
        Assert.Equal((7, "out", "err"), (failed.ExitCode, failed.Output, failed.Error));
    }

    [Fact]
    public async Task Job_completes_all_tasks_and_runs_again_when_forced()
    {
        await lab.DockerOkAsync(
            "m1",
            "service",
            "create",
            "--quiet",
            "--name",
            "once",
            "--mode",
            "replicated-job",
            "--replicas",
            "4",
            "--max-concurrent",
            "2",
            "busybox",
            "true"
        );
        Assert.Equal("0/0 (4/4 completed)", await lab.DockerOkAsync("m2", "service", "ls", "--format", "{{.Replicas}}"));
        await lab.DockerOkAsync("m1", "service", "update", "--quiet", "--force", "once");
        Assert.Equal("0/0 (4/4 completed)", await lab.DockerOkAsync("m2", "service", "ls", "--format", "{{.Replicas}}"));
        Assert.Equal(
            8,
            (await lab.DockerOkAsync("m2", "service", "ps", "once", "--format", "{{.CurrentState}}"))
                .Split('\n')
                .Count(line => line.StartsWith("Complete", StringComparison.Ordinal))
        );
        Assert.NotEqual(0, (await lab.DockerAsync("m1", "service", "rollback", "once")).ExitCode);
    }

    [Fact]
    public async Task Task_moves_when_its_node_no_longer_meets_the_constraints()
    {
        await lab.DockerOkAsync("m1", "node", "update", "--label-add", "disk=ssd", "w1");
        await lab.DockerOkAsync(
            "m1",
            "service",
            "create",
            "--quiet",
            "--update-monitor=1ms",
            "--name",
            "db",
            "--constraint",
            "node.labels.disk==ssd",
            "--stop-signal",
            "SIGKILL",
            "busybox",
            "sleep",
            "infinity"
        );
        await lab.DockerOkAsync("m1", "node", "update", "--label-add", "disk=ssd", "w2");
        await lab.DockerOkAsync("m1", "node", "update", "--label-rm", "disk", "w1");
        await lab.UntilAsync("the task runs on w2", async () =>
            (await TasksAsync("desired-state=running", "{{.Node}} {{.CurrentState}}")).StartsWith("w2 Running", StringComparison.Ordinal)
                ? "yes"
                : null
        );
        var former = await TasksAsync("node=w1", "{{.CurrentState}} {{.Error}}");
        Assert.StartsWith("Shutdown", former, StringComparison.Ordinal);
        Assert.EndsWith("\"assigned node no longer meets constraints\"", former, StringComparison.Ordinal);
        await lab.DockerOkAsync("m1", "node", "update", "--label-rm", "disk", "w2");

        Task<string> TasksAsync(string filter, string format) =>
            lab.DockerOkAsync("m1", "service", "ps", "db", "--no-trunc", "--filter", filter, "--format", format);
    }

    private Task<string> CreateAsync(string kind, string name, string value, params string[] flags) =>
        lab.UntilAsync($"{kind} {name} is created", async () =>
        {
            var start = new ProcessStartInfo("docker", [kind, "create", .. flags, name, "-"])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            };
            start.Environment["DOCKER_HOST"] = lab.Host.Paths(lab.Name, "m1").DockerHost;
            using var docker = Process.Start(start)!;
            await docker.StandardInput.WriteAsync(value);
            docker.StandardInput.Close();
            await docker.WaitForExitAsync();
            return docker.ExitCode == 0 ? "yes" : null;
        });

    private async Task<string> ExecAsync(string target, params string[] command)
    {
        var result = await SwarmAsync(["exec", target, .. command]);
        Assert.True(result.ExitCode == 0, $"swarm exec {target} {string.Join(' ', command)}: {result}");
        return result.Output;
    }

    private Task<ShellResult> SwarmAsync(params string[] arguments) =>
        Shell.RunAsync(LabFixture.Binary, arguments, ("DOCKER_HOST", lab.Host.Paths(lab.Name, "m1").DockerHost));

    /// <summary>Returns the nodes that have mounted files of tasks.</summary>
    private IReadOnlyList<string> NodesWithTaskFiles() =>
        [
            .. File.ReadLines("/proc/mounts")
                .Where(line =>
                    line.StartsWith("tmpfs ", StringComparison.Ordinal) && line.Contains("/task-files/", StringComparison.Ordinal)
                )
                .SelectMany(line => lab.AllNodes.Where(node => line.Contains($"/{lab.Name}/{node}/", StringComparison.Ordinal)))
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];
}
