namespace Swarm.EndToEnd.Guards;

/// <summary>What another user of a node's machine can see.</summary>
public sealed class LocalUserTests
{
    [Fact]
    public async Task Other_user_reads_no_file_of_the_daemon_also_of_an_older_installation()
    {
        await using var environment = await DaemonEnvironment.OpenAsync();
        await ShellAsync($"chmod 755 {environment.Folder} && mkdir -p -m 755 {environment.Folder}/a/root {environment.Folder}/a/x/shims");
        await using var daemon = await DaemonProcess.RunAsync(environment, "a");
        await daemon.DockerOkAsync("import", environment.Image, "box");
        await daemon.DockerOkAsync("swarm", "init", "--advertise-addr", "127.0.0.1");
        string[] options = ["--init", "--ipc=shareable", "-e", "PASSWORD=marker", "-v", "data:/v"];
        await daemon.DockerOkAsync(["run", "-d", "--name=db", .. options, "box", "sleep", "1000"]);
        await daemon.DockerOkAsync("exec", "db", "sh", "-c", "echo marker > /v/file; echo marker > /dev/shm/file");
        await daemon.SignalAsync("USR1");
        await daemon.UntilAsync("the state is dumped", () =>
            Task.FromResult(Directory.GetFiles(daemon.ExecRoot, "threads-*").FirstOrDefault())
        );

        // The user need not be able to list a directory: the names are known.
        var readable = await ShellAsync(
            $"find {daemon.DataRoot} {daemon.ExecRoot} -mindepth 1 | setpriv --reuid=65534 --regid=65534 --clear-groups "
                + "sh -c 'while read -r path; do if [ -r \"$path\" ]; then echo \"$path\"; fi; done'"
        );
        Assert.Equal("", readable);
        await daemon.DockerOkAsync("rm", "-f", "db");
    }

    [Fact]
    public async Task Failed_mount_does_not_show_its_password()
    {
        await using var environment = await DaemonEnvironment.OpenAsync();
        await using var daemon = await DaemonProcess.RunAsync(environment, "a");
        await daemon.DockerOkAsync("import", environment.Image, "box");
        await daemon.DockerOkAsync(
            "volume",
            "create",
            "-o",
            "type=nosuchfs",
            "-o",
            "device=//x/y",
            "-o",
            "o=user=u,password=hunter2",
            "share"
        );
        var failure = await daemon.DockerAsync("run", "--rm", "-v", "share:/v", "box", "echo");
        Assert.Contains("data: user=u,password=********: ", failure.Error);
        Assert.DoesNotContain("hunter2", daemon.Log);
    }

    private static async Task<string> ShellAsync(string script)
    {
        var result = await Shell.RunAsync("sh", ["-c", script]);
        Assert.True(result.ExitCode == 0, result.ToString());
        return result.Output;
    }
}
