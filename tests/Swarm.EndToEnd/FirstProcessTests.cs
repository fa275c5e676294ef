namespace Swarm.EndToEnd;

/// <summary>A daemon that is the command of a container.</summary>
public sealed class FirstProcessTests
{
    [Fact]
    public async Task Orphans_are_reaped_and_a_signal_still_stops_the_daemon()
    {
        await using var environment = await DaemonEnvironment.OpenAsync();
        environment.Prefix = ["unshare", "--pid", "--mount-proc", "--kill-child"];
        await using var daemon = await DaemonProcess.RunAsync(environment, "first");
        var first = (await Shell.RunAsync("pgrep", ["--parent", $"{daemon.Pid}"])).Output;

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
