namespace Swarm.EndToEnd;

/// <summary>A copy of the example for pytest, and a shell in it.</summary>
public abstract class PytestExample : IAsyncLifetime
{
    internal const string Lab = "e2e-own";
    internal const string Page = "curl -fsm 5 http://127.0.0.1:$WEB_PORT/cgi-bin/page";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-e2e-own-");
    private readonly int _port = Testing.FreePorts.Take();

    public async ValueTask InitializeAsync() =>
        await RunAsync(0, $"cp '{Path.GetFullPath("../../../../../chaos/examples/pytest", AppContext.BaseDirectory)}'/*.* .");

    public async ValueTask DisposeAsync()
    {
        await Shell.RunAsync(LabFixture.Binary, ["lab", "down", Lab]);
        _folder.Delete(recursive: true);
    }

    internal Task WriteAsync(string name, string text) => File.WriteAllTextAsync(Path.Combine(_folder.FullName, name), text);

    internal async Task<string> RunAsync(int status, string script)
    {
        var path = $"{Path.GetDirectoryName(LabFixture.Binary)}:{Environment.GetEnvironmentVariable("PATH")}";
        var run = await Shell.RunAsync("bash", ["-ec", $"cd '{_folder.FullName}'\n{script}"], ("PATH", path), ("WEB_PORT", $"{_port}"));
        Assert.True(run.ExitCode == status, run.ToString());
        return run.Output;
    }
}
