namespace Swarm.EndToEnd;

/// <summary>A daemon that is the command of a container.</summary>
public sealed class FirstProcessTests
{
    [Fact]
    public async Task Daemon_gets_the_status_of_its_children_leaves_no_zombies_and_stops_on_a_signal()
    {
        await using var environment = await DaemonEnvironment.OpenAsync();
        environment.Prefix = ["unshare", "--pid", "--mount-proc", "--kill-child"];
        await using var daemon = await DaemonProcess.RunAsync(environment, "first");
        var first = (await Shell.RunAsync("pgrep", ["--parent", $"{daemon.Pid}"])).Output;

        // The daemon waits for xz. Another reaper would win about every second time.
        await Shell.RunAsync("xz", ["-0", environment.Image]);
        for (var i = 0; i < 12; i++)
        {
            await daemon.DockerOkAsync("import", $"{environment.Image}.xz");
        }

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
