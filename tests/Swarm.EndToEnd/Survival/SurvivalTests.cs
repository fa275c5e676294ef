using System.Globalization;

namespace Swarm.EndToEnd.Survival;

/// <summary>Containers keep running while the daemon is killed, and the next daemon restores their state.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class SurvivalTests(ITestOutputHelper output) : IAsyncLifetime
{
    private OneNode _node = null!;

    public async ValueTask InitializeAsync()
    {
        _node = await OneNode.UpAsync("survival", output.WriteLine);
        await _node.LoadBusyboxAsync();
    }

    public async ValueTask DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Log_has_no_gaps_and_attach_works_after_kills_of_the_daemon()
    {
        await RunAsync("counter", [], "i=0; while [ ! -e /stop ]; do echo $i; i=$((i+1)); done");
        for (var kill = 0; kill < 3; kill++)
        {
            var before = await LastAsync("counter");
            await _node.KillDaemonAsync();
            await _node.StartDaemonAsync();
            await _node.UntilAsync("the counter continues", async () => await LastAsync("counter") > before ? "yes" : null);
        }

        // This daemon attaches to a container that an earlier one started.
        var attached = _node.TryDockerAsync("attach", "--no-stdin", "counter");
        const int killed = 128 + 9;
        var stopping = await _node.TryDockerAsync("exec", "counter", "touch", "/stop");
        Assert.True(stopping.ExitCode is 0 or killed, stopping.ToString()); // the container may exit before this command does
        await _node.DockerAsync("wait", "counter");
        var received = OneNode.Lines((await attached).Output).Select(Number).ToList();
        var logged = OneNode.Lines(await _node.DockerAsync("logs", "counter")).Select(Number).ToList();
        for (var i = 0; i < logged.Count; i++)
        {
            Assert.True(logged[i] == i, $"line {i} of the log says {logged[i]}");
        }

        // The attached output is the end of the log, without gaps.
        Assert.Equal(Enumerable.Range(logged.Count - received.Count, received.Count), received);
    }

    [Fact]
    public async Task Exit_codes_and_restart_policies_apply_to_exits_without_a_daemon()
    {
        const string untilGone = "while [ -e /x/wait ]; do usleep 50000; done; ";
        await _node.DockerAsync("volume", "create", "shared");
        await _node.DockerAsync("run", "--rm", "-v", "shared:/x", "--network", "none", "busybox", "touch", "/x/wait");
        string[] shared = ["-v", "shared:/x"];
        await RunAsync("plain", shared, untilGone + "exit 7");
        await RunAsync("killed", shared, "sleep 1000");
        await RunAsync("removed", [.. shared, "--rm"], untilGone + "exit 3");
        await RunAsync("failing", [.. shared, "--restart", "on-failure:2"], untilGone + "exit 5");
        await RunAsync("succeeding", [.. shared, "--restart", "on-failure:2"], untilGone + "exit 0");
        await RunAsync("always", [.. shared, "--restart", "always"], untilGone + "rm /x/first || sleep 1000; exit 1");
        await RunAsync("stopped", ["--restart", "unless-stopped"], "sleep 1000");
        await RunAsync("stopped-always", ["--restart", "always"], "sleep 1000");
        await _node.DockerAsync("stop", "-t", "0", "stopped", "stopped-always");
        await _node.DockerAsync("run", "--rm", "-v", "shared:/x", "--network", "none", "busybox", "touch", "/x/first");
        var data = (await _node.DockerAsync("volume", "inspect", "-f", "{{.Mountpoint}}", "shared")).Trim();
        var exits = await Task.WhenAll(
            new[] { "plain", "killed", "failing", "succeeding" }.Select(async name =>
                Path.Combine(_node.Paths.Data, "containers", await InspectAsync(name, "{{.Id}}"), "exit")
            )
        );

        var killed = await InspectAsync("killed", "{{.State.Pid}}");

        await _node.KillDaemonAsync();
        await Shell.RunAsync("kill", ["-9", killed]);
        File.Delete(Path.Combine(data, "wait"));
        await _node.UntilAsync("all containers have exited", () => Task.FromResult(exits.All(File.Exists) ? "yes" : null));
        await _node.StartDaemonAsync();

        Assert.Equal("exited 7 false", await InspectAsync("plain", "{{.State.Status}} {{.State.ExitCode}} {{.State.OOMKilled}}"));
        Assert.Equal("exited 137", await InspectAsync("killed", "{{.State.Status}} {{.State.ExitCode}}"));
        Assert.Equal("exited 0 0", await InspectAsync("succeeding", "{{.State.Status}} {{.State.ExitCode}} {{.RestartCount}}"));
        Assert.Equal("exited true", await InspectAsync("stopped", "{{.State.Status}} {{.State.Dead | not}}"));
        await WaitForAsync("failing", "exited 5 2", "{{.State.Status}} {{.State.ExitCode}} {{.RestartCount}}");
        await WaitForAsync("always", "running", "{{.State.Status}}");
        await WaitForAsync("stopped-always", "running", "{{.State.Status}}");
        Assert.NotEqual(0, (await _node.TryDockerAsync("inspect", "removed")).ExitCode);
    }

    private Task RunAsync(string name, string[] options, string script) =>
        _node.DockerAsync(["run", "-d", "--name", name, "--network", "none", .. options, "busybox", "sh", "-c", script]);

    private async Task<string> InspectAsync(string name, string format) => (await _node.DockerAsync("inspect", "-f", format, name)).Trim();

    private Task WaitForAsync(string name, string wanted, string format) =>
        _node.UntilAsync($"{name} is {wanted}", async () =>
            await InspectAsync(name, format) is { } state && state == wanted ? state : null
        );

    private async Task<int> LastAsync(string name) =>
        Number(OneNode.Lines(await _node.DockerAsync("logs", "-n", "1", name)) is [var line] ? line : "-1");

    private static int Number(string line) => int.Parse(line, CultureInfo.InvariantCulture);
}
