using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;

namespace Swarm.Chaos.Tests.Checkers;

public sealed class CoverageTests
{
    private static readonly StackService Web = new("web", 1, HasHealthCheck: false)
    {
        Aliases = ["app_web", "www"],
        PublishedPorts = [8080],
    };
    private static readonly StackService Grafana = new("grafana", 1, HasHealthCheck: false);
    private static readonly StackService Job = new("migrate", 1, HasHealthCheck: false, IsJob: true);

    [Fact]
    public void Services_without_a_probe_or_a_fault_are_named()
    {
        Assert.Equal(["grafana (no probe, no fault hit it)"], Untested("web", 80, Hit("web")));
        Assert.Equal(["grafana (no probe)", "web (no fault hit it)"], Untested("web", 80, Hit("grafana")));
        Assert.Equal(["grafana (no probe)"], Untested("web", 80, Hit("web"), Hit("grafana")));
    }

    [Fact]
    public void Skipped_and_failed_faults_hit_nothing() =>
        Assert.Equal(
            ["grafana (no probe, no fault hit it)", "web (no fault hit it)"],
            Untested("web", 80, Hit("web") with { Skipped = true }, Hit("grafana") with { Error = "gone" })
        );

    [Fact]
    public void Fault_without_an_effect_is_named_and_hits_nothing()
    {
        var fault = Hit("web") with { Kind = "dns", Unfelt = "it matched no packet" };
        Assert.Equal(["web (no fault hit it)", "dns in fault 1 (it matched no packet)"], Untested("web", 80, fault).Skip(1));
        Assert.Equal(Verdict.Unknown, FaultsHappened.Check([fault], hasStack: true).Verdict);
    }

    [Fact]
    public void Data_without_a_workload_is_named()
    {
        var stack = new StackEvidence([Web with { Data = ["/data"] }], [], default);
        Assert.Contains("the data of web (no workload)", Coverage.Untested(stack, [Hit("web")]));
        Assert.Empty(Coverage.Untested(stack with { Used = [("localhost", 8080)] }, [Hit("web")]));
    }

    [Theory]
    [InlineData("www", 80, true)]
    [InlineData("tasks.web", 80, true)]
    [InlineData("localhost", 8080, true)]
    [InlineData("localhost", 80, false)]
    [InlineData("elsewhere", 80, false)]
    public void Probe_may_use_any_name_or_the_published_port(string host, int port, bool isAsked) =>
        Assert.Equal(!isAsked, Untested(host, port, Hit("web")).Contains("web (no probe)"));

    [Theory]
    [InlineData("/health", false, true)]
    [InlineData("/", true, true)]
    [InlineData("/", false, false)]
    [InlineData("/orders", false, false)]
    public void Run_that_asks_only_a_health_check_or_a_guessed_path_says_so(string path, bool isGuess, bool isNamed)
    {
        var web = Web with { HealthCheck = "curl -f http://localhost:8000/health" };
        var probe = Probe("web", 8000, path) with { AcceptsClientErrors = isGuess };
        var missing = Coverage.MissingRequests(new StackEvidence([web], [new ProbeHistory(probe, [])], default));
        Assert.Equal(isNamed, missing.Any(gap => gap.StartsWith("a real request", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(9, true)]
    [InlineData(3, false)]
    public void Fault_that_ends_while_the_requests_still_wait_has_not_tested_their_timeout(int answered, bool isNamed)
    {
        var cut = Hit("grafana") with { Kind = "cut", End = TimeSpan.FromSeconds(5) };
        var probe = new ProbeHistory(
            Probe("web", 80, "/page"),
            [new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(answered), "status 500")]
        );
        var gaps = Coverage.Untested(new StackEvidence([Web, Grafana], [probe], default), [cut]);
        Assert.Equal(isNamed, gaps.Contains("the timeouts of web in fault 1 (its requests still waited)"));
    }

    private static IReadOnlyList<string> Untested(string host, int port, params FaultEvent[] faults) =>
        Coverage.Untested(new StackEvidence([Web, Grafana, Job], [new ProbeHistory(Probe(host, port, "/page"), [])], default), faults);

    private static ProbeSpec Probe(string host, int port, string path)
    {
        return new ProbeSpec
        {
            Name = "http",
            Http = new Uri($"http://{host}:{port}{path}"),
            Every = default,
            Errors = 0,
            LongestGap = default,
            P99 = default,
            Timeout = default,
        };
    }

    private static FaultEvent Hit(string service) =>
        new(1, "kill", "killed", default, default, Skipped: false, Error: null) { Hits = [new ServiceHit(service, 1, 1)] };
}
