using System.Text.Json;
using Swarm.Lab;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd;

/// <summary>Runs a chaos scenario with the real binary, and checks its verdict and cleanup. chaos/run-all runs all scenarios.</summary>
[Collection(nameof(Alone))]
[Trait(Needs.Name, Needs.Native)]
public sealed class ChaosTests : IAsyncLifetime
{
    private const string Name = "e2e-chaos";
    private readonly LabHost _host = LabHost.Default(TimeProvider.System);
    private readonly DirectoryInfo _reports = Directory.CreateTempSubdirectory("swarm-e2e-chaos-");

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (LabApi.Names(_host).Contains(Name))
        {
            await LabApi.DownAsync(_host, Name, CancellationToken.None);
        }

        _reports.Delete(recursive: true);
    }

    [Fact]
    public async Task Chaos_run_writes_reports_and_removes_its_lab()
    {
        var run = await Shell.RunAsync(
            LabFixture.Binary,
            ["chaos", "run", Scenario("leader-kill"), "--seed", "1", "--offline", "--lab", Name, "--report", _reports.FullName]
        );
        Assert.True(run.ExitCode == 0, run.ToString());
        Assert.Contains("leader-kill, seed 1: held", run.Output, StringComparison.Ordinal);
        var folder = Path.Combine(_reports.FullName, "leader-kill-1");
        using var report = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(folder, "report.json")));
        Assert.Equal("Held", report.RootElement.GetProperty("verdict").GetString());
        Assert.True(report.RootElement.GetProperty("writes").GetProperty("ok").GetInt32() > 0);
        Assert.NotEmpty(await File.ReadAllLinesAsync(Path.Combine(folder, "history.jsonl")));
        Assert.Contains("<svg", await File.ReadAllTextAsync(Path.Combine(folder, "report.html")), StringComparison.Ordinal);
        Assert.True(File.Exists(Path.Combine(folder, "logs", "m1.log")));
        Assert.DoesNotContain(Name, LabApi.Names(_host));
    }

    [Theory]
    [InlineData("no-leader")]
    [InlineData("cloned-worker")]
    [InlineData("disk-set-back")]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Cluster_copes_with_a_half_broken_node(string scenario)
    {
        var run = await Shell.RunAsync(
            LabFixture.Binary,
            ["chaos", "run", Scenario(scenario), "--offline", "--lab", Name, "--report", _reports.FullName]
        );

        Assert.True(run.ExitCode == 0, run.ToString());
    }

    private static string Scenario(string name) => Path.Combine(AppContext.BaseDirectory, "scenarios", name + ".yaml");
}
