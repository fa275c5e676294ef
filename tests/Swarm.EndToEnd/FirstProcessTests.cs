namespace Swarm.EndToEnd;

/// <summary>A daemon that is the command of a container.</summary>
public sealed class FirstProcessTests
{
    [Fact]
    public async Task Daemon_runs_below_an_init_that_reaps_orphans_and_forwards_signals()
    {
        await using var environment = await DaemonEnvironment.OpenAsync();
        environment.Prefix = ["unshare", "--pid", "--mount-proc", "--kill-child"];
        await using var daemon = await DaemonProcess.RunAsync(environment, "first");
        var first = (await Shell.RunAsync("pgrep", ["--parent", $"{daemon.Pid}"])).Output;

        // As process 1, it would lose the exit status of its children, but only in a race on a busy machine.
        Assert.NotEqual(1, int.Parse(await File.ReadAllTextAsync(daemon.PidFile)));

        var orphan = int.Parse((await InsideAsync("sleep 900 >/dev/null 2>&1 & echo $!")).Output);
        await InsideAsync($"kill {orphan}");
        await daemon.UntilAsync("the orphan is reaped", async () =>
            (await InsideAsync($"test -e /proc/{orphan}")).ExitCode == 1 ? "" : null
        );

        await Shell.RunAsync("kill", [first]);
        Assert.Equal(0, await daemon.ExitAsync());

        Task<ShellResult> InsideAsync(string script) =>
            Shell.RunAsync("nsenter", ["--target", first, "--pid", "--mount", "sh", "-c", script]);
    }
}
