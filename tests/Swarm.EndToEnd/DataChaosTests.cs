using Swarm.Chaos.Checkers;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Running;
using Swarm.Chaos.Scenarios;
using Swarm.Lab;

namespace Swarm.EndToEnd;

/// <summary>Lets chaos runs judge data: that of a real PostgreSQL, and a file under the faults that PostgreSQL's example lacks.</summary>
[Collection(nameof(Alone))]
[Trait(Needs.Name, Needs.Native)]
public sealed class DataChaosTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-e2e-data-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Power_cuts_lose_commits_of_postgres_only_without_synchronous_commit()
    {
        var example = Path.GetFullPath("../../../../../chaos/examples/postgres", AppContext.BaseDirectory);
        var reports = await Task.WhenAll(
            RunAsync($"{example}/chaos.yaml", "e2e-lossy"),
            RunAsync($"{example}/repaired.yaml", "e2e-synced")
        );
        var (lossy, synced) = (reports[0], reports[1]);
        Assert.True(synced.Verdict == Verdict.Held, Text(synced));
        Assert.DoesNotContain(synced.Findings, finding => finding.Property == OneLeaderPerTerm.Property);
        Assert.Matches(@"VIOLATED  set in db: \d+ of \d+ acknowledged writes are lost", Text(lossy));
        Assert.Contains("automatic recovery in progress", HtmlReport.Write(lossy), StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Faults_add_up_and_damaged_or_abandoned_data_is_found()
    {
        await File.WriteAllTextAsync(
            Path.Combine(_folder.FullName, "compose.yaml"),
            """
            services:
              db:
                image: busybox
                command: httpd -f -h /data
                stop_signal: SIGKILL
                volumes: ["data:/data"]
                deploy: { restart_policy: { delay: 100ms }, placement: { constraints: [node.labels.db == true] } }
              shared:
                image: busybox
                command: httpd -f
                stop_signal: SIGKILL
                volumes: ["shared:/data"]
                deploy: { replicas: 2, labels: [swarm.volume=shared] }
            volumes: { data: {}, shared: {} }
            """
        );
        var file = Path.Combine(_folder.FullName, "chaos.yaml");
        await File.WriteAllTextAsync(
            file,
            """
            name: file
            stack: compose.yaml
            cluster: { managers: 1, workers: 1, labels: { m1: { db: true }, w1: { db: true } } }
            duration: 12s
            at-once: 4
            setup: [{ command: "echo hello > /data/index.html", in: db }, { command: "echo $CHAOS_SEED > $CHAOS_DIR/seed" }]
            workloads:
              - { kind: set, in: db, clients: 1, late: 0s,
                  add: "printf ' {value}' >> /data/{key}", list: { http: "http://localhost/{key}" } }
            probes: [{ http: ["http://nowhere/", "http://db/"], expect: hello, errors: 100%, longest-gap: 1m, p99: 1m }]
            invariant: { command: "grep -x 1 $CHAOS_DIR/seed" }
            faults:
              - { kind: slow, target: service db, delay: 100ms, at: 0s, for: 3s }
              - { kind: slow, target: service db, delay: 150ms, at: 0s, for: 3s }
              - { kind: cut, target: service db, to: [shared, db], at: 0s, for: 3s }
              - { kind: command, in: db, command: touch /x, undo: rm /x, at: 0s, for: 1s }
              - { kind: update, target: service db, at: 4s }
              - { kind: drain, target: node, which: { command: hostname, in: db }, at: 5s, for: 4s }
              - { kind: truncate, target: task of db, file: s1, at: 10s }
              - { kind: kill, target: task, which: { command: echo nobody }, at: 10s }
            """
        );
        var report = await RunAsync(file, "e2e-file");
        var text = Text(report);
        Assert.Matches("VIOLATED  set in db: .* lost", text);
        Assert.Matches(@"VIOLATED  tasks keep their volumes.*\n +shared.\d moved .* left app_shared \(/data\) behind\n  held", text);
        Assert.Matches("held +invariant grep", text);
        Assert.Matches("UNKNOWN +the faults happened: 1 of 8 .*\n.*'which' failed", text);

        // The container answers twice: it accepts the connection, and sends the page.
        var slowed = report.Probes[0].Samples.Where(sample => sample.IsGood && sample.Completed < report.Faults[0].End);
        Assert.Contains(slowed, sample => sample.Latency >= TimeSpan.FromMilliseconds(495));
    }

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public Task Gallery_finds_two_bugs_and_their_twins_hold() =>
        Task.WhenAll(ScoreAsync("pay-twice", " stored more than once"), ScoreAsync("transfer", "another total than 10000"));

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public Task Gallery_finds_a_broken_migration_and_a_pool_that_stays_broken() =>
        Task.WhenAll(ScoreAsync("migration", "no such column: name"), ScoreAsync("dead-pool", "no recovery within"));

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public Task Gallery_finds_damage_that_spreads() =>
        Task.WhenAll(
            ScoreAsync("crashing-pool", "add `may-exit: [web]`"),
            ScoreAsync("deep-health", "its health check failed after fault 1")
        );

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public Task Gallery_finds_pages_that_are_worse_than_in_the_baseline() =>
        Task.WhenAll(ScoreAsync("lost-route", "status 404, but the baseline had 200"), ScoreAsync("bypassed-cache", "a response takes"));

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public Task Gallery_finds_damage_that_the_next_fault_would_repair_or_excuse() =>
        Task.WhenAll(ScoreAsync("stuck-list", "reads failed: status 503"), ScoreAsync("fatal-timeout", "add `may-exit: [web]`"));

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public Task Gallery_finds_a_start_without_the_database_and_an_error_that_is_kept() =>
        Task.WhenAll(ScoreAsync("early-start", "no recovery within"), ScoreAsync("cached-error", "no recovery within"));

    [Fact]
    public async Task Clients_survive_a_restart_and_only_the_nodes_for_tasks_get_a_link_to_the_layers()
    {
        var root = Path.GetFullPath("../../../../..", AppContext.BaseDirectory);
        var (file, lab) = (Path.Combine(_folder.FullName, "light.yaml"), LabHost.Default(TimeProvider.System).LabData("e2e-light"));
        const string clients = "pgrep -P $PPID -f '[C]LONE_NEWNET'";
        await File.WriteAllTextAsync(
            file,
            $$"""
            name: light
            stack: {{root}}/chaos/examples/postgres/compose.yaml
            images: {{root}}/artifacts/images/postgres.tar
            cluster: { managers: 1 }
            workloads: [{ kind: set, store: postgres, in: db }]
            invariants:
              - { command: "ls {{lab}}/m1/data/layers/*/diff/entrypoint && find {{lab}}/m1/data/layers -name diff -type l | grep ." }
              - { command: "! ls {{lab}}/w1/data/layers/*/diff/entrypoint" }
            cycles:
              - { kind: command, command: "{{clients}} > $CHAOS_DIR/clients" }
              - { kind: update, target: service db }
              - { kind: command, command: "{{clients}} | cmp - $CHAOS_DIR/clients" }
            """
        );
        var report = await RunAsync(file, "e2e-light");
        Assert.True(report.Verdict == Verdict.Held, Text(report));
    }

    [Theory]
    [InlineData("select 1", "held +set in db: none of")]
    [InlineData("drop table if exists chaos_set", @"held; not tested: .*the data of db .*set in db \(the tests delete its data\)")]
    public async Task Tests_run_beside_the_workloads_unless_they_delete_their_data(string statement, string text)
    {
        var root = Path.GetFullPath("../../../../..", AppContext.BaseDirectory);
        var tests = $"busybox nc db 5432 </dev/null && {LabFixture.Binary} exec app_db psql -U postgres -c '{statement}'";
        const string update = "4"; // the power cuts before it would lose the example's commits
        string[] flags = ["--offline", "--images", $"{root}/artifacts/images/postgres.tar", "--report", _folder.FullName];
        var run = await Shell.RunAsync(
            LabFixture.Binary,
            ["chaos", "test", $"{root}/chaos/examples/postgres/compose.yaml", .. flags, "--only", update, "--", tests]
        );
        Assert.True(run.ExitCode == 0, run.ToString());
        Assert.Matches(text, run.Output);
    }

    private async Task ScoreAsync(string bug, string verdict)
    {
        var script = Path.GetFullPath("../../../../../chaos/examples/bugs/run", AppContext.BaseDirectory);
        var run = await Shell.RunAsync(
            script,
            [bug],
            ("SWARM_BINARY", LabFixture.Binary),
            ("SWARM_CHAOS_LAB", "e2e-" + bug),
            ("SWARM_CHAOS_REPORTS", _folder.FullName)
        );
        var logs = string.Concat(
            _folder.GetFiles($"{bug}-1.log", SearchOption.AllDirectories).Select(log => File.ReadAllText(log.FullName))
        );
        Assert.True(run.ExitCode == 0, $"{run}\n{logs}");
        Assert.Contains(verdict, logs, StringComparison.Ordinal);
    }

    private static string Text(RunReport report)
    {
        using var text = new StringWriter();
        TextReport.Write(report, text);
        return text.ToString();
    }

    private static async Task<RunReport> RunAsync(string file, string lab)
    {
        var options = new RunOptions
        {
            Host = LabHost.Default(TimeProvider.System),
            Lab = lab,
            Binary = LabFixture.Binary,
            Offline = true,
            ScenarioPath = file,
            Say = Console.WriteLine,
        };
        var report = await new ChaosRun(ScenarioReader.Load(file), seed: 1, options, TimeProvider.System).RunAsync(CancellationToken.None);
        Console.WriteLine(Text(report));
        return report;
    }
}
