using System.Diagnostics;

namespace Swarm.EndToEnd;

/// <summary>Uses Debian's docker-registry as a mirror and as a private registry.</summary>
public sealed class DaemonRegistryTests : IAsyncLifetime
{
    private DaemonEnvironment _environment = null!;
    private Process _registry = null!;

    public async ValueTask InitializeAsync()
    {
        _environment = await DaemonEnvironment.OpenAsync();
        _registry = await _environment.StartRegistryAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _registry.Kill();
        await _registry.WaitForExitAsync();
        _registry.Dispose();
        await _environment.DisposeAsync();
    }

    [Fact]
    public async Task Pull_falls_back_to_Docker_Hub_if_the_mirror_lacks_the_image()
    {
        await using var daemon = await DaemonProcess.RunAsync(
            _environment,
            "a",
            "--bridge=none",
            "--registry-mirror",
            "http://127.0.0.1:5000"
        );
        await daemon.DockerOkAsync("import", _environment.Image, "127.0.0.1:5000/library/box:1");
        await daemon.DockerOkAsync("push", "127.0.0.1:5000/library/box:1");
        await daemon.DockerOkAsync("rmi", "127.0.0.1:5000/library/box:1");
        Assert.Contains("Downloaded newer image for box:1", await daemon.DockerOkAsync("pull", "box:1"), StringComparison.Ordinal);
        Assert.Equal("mirrored", await daemon.DockerOkAsync("run", "--rm", "box:1", "echo", "mirrored"));
        var missing = await daemon.DockerAsync("pull", "nowhere:1");
        Assert.NotEqual(0, missing.ExitCode);
        Assert.Contains("registry-1.docker.io", missing.Error, StringComparison.Ordinal);
    }
}
