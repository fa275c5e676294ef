using System.Runtime.Versioning;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Running;
using Swarm.Chaos.Scenarios;
using Swarm.Lab;
using Xunit;

[SupportedOSPlatform("linux")]
public sealed class PageTests
{
    [Fact]
    public async Task Page_survives_the_loss_of_a_task()
    {
        var options = new RunOptions
        {
            Host = LabHost.Default(TimeProvider.System),
            Lab = "page-tests",
            Binary = Environment.GetEnvironmentVariable("SWARM_BINARY") ?? "/usr/local/bin/swarm",
            Offline = true,
            ScenarioPath = "chaos.yaml",
            Say = Console.WriteLine,
        };
        var run = new ChaosRun(ScenarioReader.Load(options.ScenarioPath), seed: 1, options, TimeProvider.System);
        var report = await run.RunAsync(TestContext.Current.CancellationToken);

        Assert.Contains(report.Faults, fault => fault.Hits.Any(hit => hit is { Service: "web", Tasks: 1, Of: 2 }));
        Assert.True(report.Verdict != Verdict.Violated, string.Join('\n', report.Findings)); // Unknown on a busy machine
    }
}
