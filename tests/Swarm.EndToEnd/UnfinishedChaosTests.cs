using Swarm.Lab;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd;

/// <summary>Chaos runs that end without a verdict, and therefore need no quiet machine.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class UnfinishedChaosTests : IAsyncLifetime
{
    private const string Name = "e2e-ended";

    private readonly LabHost _host = LabHost.Default(TimeProvider.System);
    private readonly DirectoryInfo _reports = Directory.CreateTempSubdirectory("swarm-e2e-ended-");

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
    public async Task Interrupted_run_undoes_its_command_and_the_next_run_replaces_its_report()
    {
        var (file, folder) = (Path.Combine(_reports.FullName, "chaos.yaml"), Path.Combine(_reports.FullName, "ended-1"));
        await File.WriteAllTextAsync(
            file,
            $$"""
            name: ended
            cluster: { managers: 1 }
            stack: {{Path.Combine(AppContext.BaseDirectory, "examples", "one-replica", "compose.yaml")}}
            workloads: [{ kind: register, write: "echo {value} > value", read: cat value }]
            faults: [{ kind: command, command: "touch broken; kill $PPID", undo: mv broken mended, at: 0s, for: 30s }]

            """
        );
        string[] command = ["chaos", "run", file, "--offline", "--lab", Name, "--report", _reports.FullName, "--format", "junit"];
        var run = await Shell.RunAsync(LabFixture.Binary, command);
        Assert.True(File.Exists(Path.Combine(_reports.FullName, "mended")), run.ToString());
        Assert.Contains("it was interrupted", await File.ReadAllTextAsync($"{folder}/junit.xml"), StringComparison.Ordinal);
        Assert.NotEmpty(await File.ReadAllTextAsync($"{folder}/history.jsonl"));

        await File.AppendAllTextAsync(file, "images: absent.tar\n");
        Assert.Matches("<error .*absent.tar", (await Shell.RunAsync(LabFixture.Binary, command)).Output);
        Assert.Contains("absent.tar", await File.ReadAllTextAsync($"{folder}/report.html"), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles($"{folder}/logs"));

        await File.AppendAllTextAsync(file, "mistake: 1\n");
        await Shell.RunAsync(LabFixture.Binary, command);
        Assert.Contains("unknown key", await File.ReadAllTextAsync($"{folder}/report.json"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invalid_scenario_is_refused()
    {
        var file = Path.Combine(_reports.FullName, "odd.yaml");
        await File.WriteAllTextAsync(file, "name: odd\nstroy: x\n");
        var run = await Shell.RunAsync(LabFixture.Binary, ["chaos", "run", file, "--offline", "--lab", Name]);
        Assert.Equal(2, run.ExitCode);
        Assert.Contains("odd.yaml:", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(Name, LabApi.Names(_host));
    }
}
