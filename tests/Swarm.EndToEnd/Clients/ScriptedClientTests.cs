namespace Swarm.EndToEnd.Clients;

/// <summary>Runs third-party clients in other languages. A script beside this file performs the common operations of each.</summary>
[Trait(Needs.Name, Needs.Tools)]
public sealed class ScriptedClientTests : IAsyncLifetime
{
    private DaemonEnvironment _environment = null!;
    private DaemonProcess _daemon = null!;

    public async ValueTask InitializeAsync()
    {
        _environment = await DaemonEnvironment.OpenAsync();
        _daemon = await DaemonProcess.RunAsync(_environment, "c");
        await _daemon.DockerOkAsync("import", _environment.Image, "box");
    }

    public async ValueTask DisposeAsync()
    {
        await _daemon.DisposeAsync();
        await _environment.DisposeAsync();
    }

    [Fact]
    public async Task Docker_py_supports_common_operations() => await RunAsync(await PythonAsync(), "docker_py.py");

    [Fact]
    public Task Dockerode_supports_common_operations()
    {
        Testing.Requires.That(
            Directory.Exists(Environment.GetEnvironmentVariable("DOCKERODE")),
            "the folder of dockerode in DOCKERODE: ./test fetches it where npm and its registry are"
        );
        return RunAsync("node", "dockerode.js");
    }

    private async Task RunAsync(string interpreter, string script)
    {
        var result = await Shell.RunAsync(
            interpreter,
            [Path.Combine(AppContext.BaseDirectory, "Clients", script)],
            ("DOCKER_HOST", _daemon.Host)
        );
        Assert.True(result.ExitCode == 0, $"{script}: {result}\n{_daemon.Log}");
    }

    /// <summary>Returns a Python that has docker-py. The one on the PATH may not be Debian's, for which the package is installed.</summary>
    private static async Task<string> PythonAsync()
    {
        foreach (var python in new[] { "python3", "/usr/bin/python3" })
        {
            if ((await Shell.RunAsync("sh", ["-c", $"cd / && {python} -c 'import docker'"])).ExitCode == 0)
            {
                return python;
            }
        }

        throw Testing.Requires.Missing("docker-py (Debian: python3-docker)");
    }
}
