using Swarm.Chaos.Checkers;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Searching;
using Swarm.Chaos.Tests.Reports;
using Swarm.Chaos.Timeline;

namespace Swarm.Chaos.Tests.Searching;

public sealed class FaultSearchTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-chaos-search-");

    public FaultSearchTests() =>
        File.WriteAllText(
            Path.Combine(_folder.FullName, "compose.yaml"),
            """
            services:
              web: { image: "shop/web:3", ports: ["8080:80"] }
              api: { image: api, healthcheck: { test: "curl -f http://localhost:9000/ready || exit 1" } }
              db: { image: "postgres:17" }
              worker: { image: worker, healthcheck: { test: ["CMD", "check", "me"] } }
              cron: { image: cron }
              log: { image: log, ports: ["5000:5000/tcp"] }
              inner: { image: inner, expose: ["53/udp", 8080] }
              search: { image: search, healthcheck: { test: "curl -fs localhost:9200/_health" } }
            """
        );

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Suggested_scenario_asks_each_service_in_its_way()
    {
        var text = Suggest();
        Assert.Contains("- { http: \"http://web/\",", text, StringComparison.Ordinal);
        Assert.Contains("- { http: \"http://api:9000/ready\",", text, StringComparison.Ordinal);
        Assert.Contains("- { tcp: \"db:5432\",", text, StringComparison.Ordinal);
        Assert.Contains("- { command: \"check me\", in: worker,", text, StringComparison.Ordinal);
        Assert.Contains("# cron: no port and no health check is known", text, StringComparison.Ordinal);
        Assert.Contains("- { tcp: \"log:5000\",", text, StringComparison.Ordinal);
        Assert.Contains("- { http: \"http://inner:8080/\",", text, StringComparison.Ordinal);
        Assert.Contains("- { http: \"http://search:9200/_health\",", text, StringComparison.Ordinal);
        Assert.Contains("{ kind: slow, target: \"service db\"", text, StringComparison.Ordinal);
        var scenario = Read(text);
        Assert.Equal(7, scenario.Stack!.Probes.Count);
        Assert.NotEmpty(FaultPlan.Draw(scenario, 1));
    }

    [Fact]
    public void Varied_faults_depend_on_the_seed_alone_and_can_be_written_to_a_file()
    {
        var scenario = Read(Suggest());
        Assert.Equal(FaultPlan.Draw(scenario, 1).Select(f => f.At), Variation.Draw(scenario, 1).Faults.Select(f => f.At!.Value));
        Assert.NotEqual(Variation.Draw(scenario, 2).Faults, Variation.Draw(scenario, 3).Faults);
        for (var seed = 1; seed <= 200; seed++)
        {
            var varied = Variation.Draw(scenario, seed);
            Assert.Equal(varied.Faults, Variation.Draw(scenario, seed).Faults);
            if (varied.Faults.Count > 0)
            {
                Assert.Equal(varied.Faults, Read(FaultWriter.Replace(new StringReader(Suggest()), varied)).Faults);
            }
        }
    }

    [Theory]
    [InlineData("kind: kill, target: leader, every: 1s..2s, for: 3s, from: 1s, until: 9s, chance: 0.5")]
    [InlineData("kind: slow, target: service web, to: db, delay: 100ms..200ms, at: 1.5s, for: 2s")]
    [InlineData("kind: loss, target: task of web, ratio: 12.5%, at: 1s")]
    [InlineData("kind: rate, target: task, rate: 500kbit, at: 1s")]
    [InlineData("kind: cut, target: service web, to: db, at: 1s")]
    [InlineData("kind: dns, target: service web, name: db, at: 1s")]
    [InlineData("kind: refuse, target: service db, port: 5432, at: 1s")]
    [InlineData("kind: cpu, target: service db, percent: 5, at: 1s")]
    [InlineData("kind: memory, target: service db, limit: 64MiB, at: 1s")]
    [InlineData("kind: disk-slow, target: node of db, iops: 20, at: 1s")]
    public void Written_fault_is_read_as_the_same(string line)
    {
        var before = Suggest().Split("cycles:")[0];
        var scenario = Read($"{before}faults: [{{ {line} }}]\n");
        var fault = Assert.Single(scenario.Faults);
        Assert.Equal(fault, Assert.Single(Read(FaultWriter.Replace(new StringReader(before), scenario)).Faults));
    }

    [Fact]
    public void Removing_a_single_fault_does_not_change_the_others()
    {
        var scenario = Variation.Draw(Read(Suggest()), 1);
        var all = FaultPlan.Draw(scenario, 5);
        var fewer = FaultPlan.Draw(scenario with { Faults = [.. scenario.Faults.Skip(1)] }, 5);
        Assert.Equal(all.Skip(1).Select(f => (f.Spec, f.At, f.Seed)), fewer.Select(f => (f.Spec, f.At, f.Seed)));
    }

    [Fact]
    public async Task Search_ends_with_the_fault_that_breaks_the_application()
    {
        var runs = 0;
        var search = new FaultSearch(
            (scenario, _) =>
            {
                runs++;
                var isBroken = scenario.Faults.Any(f => f is { Kind: "kill", Target: "task of db" });
                var finding = isBroken ? Finding.Violated("tcp db:5432", "down") : Finding.Held("tcp db:5432", "fine");
                return Task.FromResult(ReportTests.Report with { Findings = [finding], Faults = [] });
            },
            static _ => { }
        );
        var found = await search.SearchAsync(Read(Suggest()), runs: 50);
        Assert.Equal("task of db", Assert.Single(found!.Scenario.Faults).Target);
        Assert.Equal(Verdict.Violated, found.Report.Verdict);
        Assert.InRange(runs, 2, 50);
    }

    [Fact]
    public async Task Search_gives_up_after_its_runs()
    {
        var runs = 0;
        var search = new FaultSearch(
            (_, _) =>
            {
                runs++;
                return Task.FromResult(ReportTests.Report with { Findings = [Finding.Held("x", "fine")] });
            },
            static _ => { }
        );
        Assert.Null(await search.SearchAsync(Read(Suggest()), runs: 3));
        Assert.Equal(3, runs);
    }

    private string Suggest() =>
        Suggestion.Write(StackReader.Merge([Path.Combine(_folder.FullName, "compose.yaml")]), "./compose.yaml", "shop");

    private Scenario Read(string text) => ScenarioReader.Read(Path.Combine(_folder.FullName, "chaos.yaml"), new StringReader(text));
}
