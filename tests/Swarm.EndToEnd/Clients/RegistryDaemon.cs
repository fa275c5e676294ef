using System.Diagnostics;

namespace Swarm.EndToEnd.Clients;

/// <summary>A cluster of one node, and Debian's docker-registry on its loopback. The node has the image `box`.</summary>
public sealed class RegistryDaemon : SharedFixture
{
    public const string Address = "127.0.0.1:5000";

    private Process _registry = null!;

    internal DaemonEnvironment Environment { get; private set; } = null!;
    internal DaemonProcess Daemon { get; private set; } = null!;

    protected override async ValueTask StartAsync()
    {
        Environment = await DaemonEnvironment.OpenAsync();
        _registry = await Environment.StartRegistryAsync();
        Environment.Prefix = ["env", "--unset=DOCKER_SERVICE_PREFER_OFFLINE_IMAGE"];
        Daemon = await DaemonProcess.RunAsync(Environment, "a");
        File.CreateSymbolicLink(Path.Combine(Environment.Folder, "docker"), LabFixture.Binary);
        await Daemon.DockerOkAsync("swarm", "init", "--advertise-addr", "127.0.0.1");
        await Daemon.DockerOkAsync("import", Environment.Image, "box");
    }

    public override async ValueTask DisposeAsync()
    {
        if (!IsUsed)
        {
            return;
        }

        await Daemon.DockerAsync("swarm", "leave", "--force");
        await Daemon.DisposeAsync();
        _registry.Kill();
        await _registry.WaitForExitAsync();
        _registry.Dispose();
        await Environment.DisposeAsync();
    }

    /// <summary>Runs a script in the node's network and folder. In it, `ours` is this program under the name docker.</summary>
    public Task<ShellResult> RunAsync(string script) =>
        Environment.InsideAsync(
            "env",
            $"--chdir={Environment.Folder}",
            $"DOCKER_HOST={Daemon.Host}",
            $"DOCKER_CONFIG={Environment.Folder}",
            "sh",
            "-ec",
            "ours() { ./docker \"$@\"; }\n" + script
        );

    public async Task<string> RunOkAsync(string script)
    {
        var result = await RunAsync(script);
        Assert.True(result.ExitCode == 0, result.ToString());
        return result.Output;
    }
}
