using Swarm.Chaos.Faults;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Searching;

namespace Swarm.Chaos.Tests.Searching;

public sealed class SuggestionTests
{
    [Theory]
    [InlineData("postgres", "{ kind: set, store: postgres, in: db }", "kind: power-cut, target: \"node of db\"")]
    [InlineData(
        "sentinel",
        "store: redis, in: [primary, replica]",
        "kind: isolate, target: \"node of primary\", which: writer, failover: 45s, for: 10s"
    )]
    [InlineData("sentinel", "tcp: \"sentinel:26379\"", "kind: kill, target: \"task of primary, replica\"")]
    [InlineData("etcd", "kind: register, store: etcd, in: [etcd1, etcd2, etcd3]", "isolate, target: \"node of etcd1, etcd2, etcd3\"")]
    [InlineData("nats", "store: nats, in: [nats1, nats2, nats3]", "# - { kind: power-cut, target: \"nodes of nats1, nats2, nats3\"")]
    public void Store_gets_a_check_and_faults_for_one_member_at_a_time(string example, string check, string fault)
    {
        using var folder = StackFolder.OfExample(example);
        var text = folder.Suggest();
        Assert.Contains(check, text, StringComparison.Ordinal);
        Assert.Contains(fault, text, StringComparison.Ordinal);
        Assert.Equal(1, folder.Read(text).AtOnce);
        Assert.DoesNotContain(folder.Read(folder.Suggest(canCutPower: false)).Faults, one => one.Kind == "power-cut");
    }

    [Theory]
    [InlineData("b: { image: redis }", "kill task of b", "b")]
    [InlineData("b: { image: postgres }", "kill task of b", "b")]
    [InlineData("b: { image: redis, deploy: { replicas: 2 } }", "kill service b", "b")]
    [InlineData("b1: { image: etcd }, b2: { image: etcd }", "cut service b1, b2", "b1, b2")]
    public void Caller_starts_without_its_dependency_and_lacks_it_for_over_a_minute(string dependency, string fault, string names)
    {
        using var folder = new StackFolder($"services: {{ {dependency}, web: {{ image: web, healthcheck: {{ test: x }} }} }}");
        var faults = folder.Read(folder.Suggest()).Faults;
        var start = Assert.Single(faults, one => one.RestartsCallers == "web");
        Assert.Equal(fault, $"{start.Kind} {start.Target}");
        Assert.Equal(
            ("refuse", $"service {names}", "web", "web"),
            (faults[^1].Kind, faults[^1].Target, faults[^1].To, faults[^1].Outlasts)
        );
        Assert.True(faults[^1].For.Low > TimeSpan.FromMinutes(1));
    }

    [Fact]
    public void Replicated_store_loses_a_follower_too_and_has_no_long_outage_without_a_caller()
    {
        using var folder = StackFolder.OfExample("etcd");
        var faults = folder.Read(folder.Suggest()).Faults;
        Assert.Equal([(true, false), (false, true)], faults.TakeLast(2).Select(fault => (fault.HitsWriter, fault.HitsFollower)));
        Assert.All(faults.TakeLast(2), fault => Assert.Equal("isolate", fault.Kind));
    }

    [Fact]
    public void Long_outage_of_a_store_lets_the_requests_through_to_its_callers_and_leaves_time_for_their_backoff()
    {
        using var folder = new StackFolder(
            """
            services:
              front: { image: nginx }
              web: { image: web, volumes: ["uploads:/files"], deploy: { replicas: 2 } }
              api: { image: api }
              db: { image: postgres }
            volumes: { uploads: {} }
            """
        );
        var outages = folder.Read(folder.Suggest()).Faults.Where(fault => fault.Backoff == fault.For.High).ToList();
        Assert.Equal(["service db, web", "service api, front"], outages.Select(fault => Sorted(fault.Target!["service ".Length..])));
        Assert.All(outages, fault => Assert.Equal("service api, web", Sorted(fault.To!)));

        static string Sorted(string names) => "service " + string.Join(", ", Target.Names(names).Order());
    }

    [Fact]
    public void Only_the_faults_of_calls_that_were_seen_remain()
    {
        using var folder = new StackFolder("services: { web: { image: web }, api: { image: api }, queue: { image: queue } }");
        var calls = CallGraph.Empty.With("web", "api", isHttp: true).With("api", "queue", isHttp: false);
        var faults = folder.Read(folder.Suggest()).Faults.Select(fault => fault.FittedTo(calls)).OfType<FaultSpec>().ToList();
        Assert.Equal(["service api", "service api"], faults.Where(fault => fault.Kind == "http").Select(fault => fault.Target));
        Assert.Equal(["service api", "service queue"], faults.Where(fault => fault.Kind == "pause").Select(fault => fault.Target).Order());
        Assert.Equal(
            [("task of api", "web"), ("task of queue", "api")],
            faults.Where(fault => fault.RestartsCallers is not null).Select(fault => (fault.Target, fault.RestartsCallers)).Order()
        );

        var blind = CallGraph.Empty with { Unwatched = CallGraph.Empty.Unwatched.Add("web", "no address") };
        Assert.NotNull(faults.First(fault => fault.Kind == "http").FittedTo(blind));
    }

    [Theory]
    [InlineData("own", true)]
    [InlineData("postgres", true)]
    [InlineData("nats", false)]
    public void Service_with_data_meets_a_full_disk_or_the_scenario_says_that_it_does_not(string image, bool isFilled)
    {
        using var folder = new StackFolder($"services: {{ db: {{ image: {image}, volumes: ['a:/data'] }} }}\nvolumes: {{ a: {{}} }}");
        var scenario = folder.Read(folder.Suggest());
        Assert.Equal(isFilled, scenario.Faults.Any(fault => fault is { Kind: "disk-full", Target: "node of db" }));
        Assert.Equal(!isFilled, scenario.Stack!.LeftOut.Any(gap => gap.StartsWith("a full disk of db", StringComparison.Ordinal)));
    }

    [Fact]
    public void Scenario_names_the_faults_that_need_root()
    {
        using var folder = new StackFolder("services: { db: { image: postgres }, web: { image: web } }");
        Assert.Equal(
            [
                "a power cut of db (it needs root)",
                "a full disk of db (it needs root)",
                "a pause of db (it needs root)",
                "a pause of web (it needs root)",
            ],
            folder.Read(folder.Suggest(canCutPower: false)).Stack!.LeftOut
        );
    }

    [Fact]
    public void Dependencies_hang_and_lose_answers_and_replicas_are_updated()
    {
        using var folder = new StackFolder("services: { ads: { image: a, expose: [80] }, worker: { image: b, deploy: { replicas: 2 } } }");
        var scenario = folder.Read(folder.Suggest());
        var calls = CallGraph.Empty.With("worker", "ads", isHttp: false);
        Assert.Equal(
            [
                "lost-answer service ads",
                "update service ads",
                "update service worker",
                "pause service ads",
                "pause task of worker.1",
                "pause task of worker.2",
                "isolate node of ads",
                "refuse service ads, worker",
            ],
            scenario
                .Faults.Where(fault => fault.Kind != "kill" && fault.FittedTo(calls) is not null)
                .Select(fault => $"{fault.Kind} {fault.Target}")
        );
        var probe = Assert.Single(scenario.Stack!.Probes);
        Assert.True(
            probe is { Errors: 0, ExcusesForced: true }
                && probe.P99 < probe.Timeout
                && probe.P99 < scenario.Faults.First(fault => fault.Kind == "pause").For.Low
        );
        Assert.Equal(ProbeLimit.LongestGap | ProbeLimit.P99 | ProbeLimit.Timeout, probe.Unset);
        Assert.DoesNotContain(folder.Read(folder.Suggest(canCutPower: false)).Faults, fault => fault.Kind == "pause");
    }

    [Theory]
    [InlineData("{ image: redis }", "kind: refuse, target: \"service pay\", port: 6379")]
    [InlineData("{ image: other }", "kind: lost-answer, target: \"service pay\"")]
    [InlineData("{ image: app, volumes: ['b:/data'] }", "kind: lost-answer, target: \"service pay\"")]
    [InlineData("{ image: app, volumes: ['b:/data'] }", "kind: power-cut, target: \"node of pay\"")]
    [InlineData("{ image: other, expose: [8000], healthcheck: { test: 'curl localhost:$$PORT' } }", "pay:8000/\", accept: 4xx")]
    public void Service_that_another_one_names_is_a_dependency(string service, string line)
    {
        using var folder = new StackFolder(
            $$"""
            services:
              api: { image: app, environment: { URL: "http://pay" }, volumes: ["a:/data"] }
              pay: {{service}}
            volumes: { a: {}, b: {} }
            """
        );
        Assert.Contains(line, folder.Suggest(), StringComparison.Ordinal);
        Assert.NotEmpty(folder.Read(folder.Suggest()).Faults);
    }

    [Theory]
    [InlineData("sentinel")]
    [InlineData("shop")]
    public void All_keys_of_a_fault_survive_the_file_that_a_search_writes(string example)
    {
        using var folder = StackFolder.OfExample(example);
        var scenario = folder.Read(folder.Suggest());
        var faults = scenario.Faults;
        Assert.Contains(faults, fault => fault is { HitsWriter: true, Failover: not null } or { Kind: "http", IfCalled: true });
        Assert.Equal(faults, folder.Read(FaultWriter.Replace(new StringReader(folder.Suggest()), scenario)).Faults);
    }

    [Fact]
    public void Web_servers_with_one_image_are_asked_one_by_one()
    {
        using var folder = StackFolder.OfExample("pytest");
        Assert.Equal(["http ads", "http web"], folder.Read(folder.Suggest()).Stack!.Probes.Select(probe => probe.Name).Order());
    }

    [Fact]
    public void Unrelated_databases_and_their_tools_are_no_group()
    {
        using var folder = new StackFolder(
            """
            services:
              orders: { image: postgres, volumes: ["a:/data"], environment: { POSTGRES_DB: users } }
              users: { image: postgres, volumes: ["b:/data"] }
              backup: { image: postgres, command: pg_receivewal -U postgres -h orders, volumes: ["c:/data"] }
              cache: { image: redis }
            volumes: { a: {}, b: {}, c: {} }
            """
        );
        Assert.Equal(["set in orders", "set in users"], folder.Read(folder.Suggest()).Stack!.Stores.Select(store => store.Name).Order());
    }

    [Fact]
    public void Unknown_store_is_asked_at_the_port_of_its_image_through_any_member()
    {
        using var folder = new StackFolder(
            """
            services:
              a: { image: kv, environment: { PEER: "http://b:1" }, volumes: ["a:/data"] }
              b: { image: kv, volumes: ["b:/data"], deploy: { placement: { constraints: [node.labels.disk == ssd, node.hostname == w3] } } }
            volumes: { a: {}, b: {} }
            """
        );
        var text = folder.Suggest(new() { ["kv"] = new ImageFacts(["53/udp", "4001/tcp"], ["kv"]) });
        var scenario = folder.Read(text);
        Assert.Equal("tcp a:4001 or tcp b:4001", Assert.Single(scenario.Stack!.Probes).Name);
        Assert.Equal("ssd", scenario.Cluster.Labels!["w3"]["disk"]);
        Assert.Contains("# Nothing checks the data of a, b yet", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("busybox", "httpd -f -p 5432", 5432)]
    [InlineData("mariadb", "--port=3307", 3307)]
    public void Known_program_is_asked_at_the_port_of_its_command(string image, string command, int port)
    {
        using var folder = new StackFolder($"services: {{ a: {{ image: {image}, command: {command} }} }}");
        Assert.Equal($"tcp a:{port}", Assert.Single(folder.Read(folder.Suggest()).Stack!.Probes).Name);
    }

    [Fact]
    public void Variations_begin_with_what_loses_data_and_hit_all_members_only_on_request()
    {
        using var folder = StackFolder.OfExample("nats");
        var scenario = folder.Read(folder.Suggest()) with { AtOnce = null };
        var varied = Enumerable.Range(2, 30).Select(seed => Variation.Draw(scenario, seed)).ToList();
        Assert.All(varied, one => Assert.Equal(1, one.AtOnce));
        Assert.Equal(6, varied.Take(2).SelectMany(one => one.Faults).Count(fault => fault.Kind is "power-cut" or "isolate"));
        Assert.All(varied.SelectMany(one => one.Faults).Where(fault => fault.Kind != "update"), fault =>
            Assert.Matches("^(leader|(node|task) of nats.)$", fault.Target)
        );
        var bolder = Enumerable.Range(2, 3).SelectMany(seed => Variation.Draw(scenario with { AtOnce = 3 }, seed).Faults);
        Assert.Contains(bolder, fault => fault is { Kind: "power-cut", Target: "nodes of nats1, nats2, nats3" });
    }
}
