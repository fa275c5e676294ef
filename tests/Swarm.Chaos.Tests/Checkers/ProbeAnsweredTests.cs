using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;

namespace Swarm.Chaos.Tests.Checkers;

public sealed class ProbeAnsweredTests
{
    private static readonly ProbeSpec Web = new()
    {
        Name = "http web",
        Http = new Uri("http://web/"),
        Every = Seconds(0.1),
        Errors = 0.1,
        LongestGap = Seconds(2),
        P99 = Seconds(0.5),
        Timeout = Seconds(2),
    };

    [Fact]
    public void Probe_within_its_limits_holds()
    {
        var finding = Check(Samples(failsFrom: 5, failsTo: 5.5), [Kill("web", 1, 2)], replicas: 2);
        Assert.Equal(Verdict.Held, finding.Verdict);
        Assert.Equal("longest gap 0.51 s by fault 1, 5 % of 100 failed, p99 10 ms", finding.Summary);
        Assert.Empty(finding.Details);
    }

    [Fact]
    public void Only_replica_that_is_killed_breaks_the_service_and_the_finding_says_what_helps()
    {
        var finding = Check(Samples(failsFrom: 5, failsTo: 7.3), [Kill("web", 1, 1)], replicas: 1);
        Assert.Equal(Verdict.Violated, finding.Verdict);
        Assert.Equal("longest gap 2.31 s (limit 2 s) by fault 1, 23 % of 100 failed (limit 10 %), p99 10 ms", finding.Summary);
        Assert.Equal(
            "web had one replica; its only task was hit (web.1 on w1 killed); the probe was answered again after 2.3 s. "
                + "If it keeps no state, run 2 replicas and add a health check.",
            Assert.Single(finding.Details)
        );
    }

    [Fact]
    public void Errors_without_a_long_gap_break_their_own_limit()
    {
        // Every second question goes to a task that does not answer.
        var samples = Enumerable.Range(0, 100).Select(i => Sample(i / 10.0, 0.01, i is > 20 and < 80 && i % 2 == 0 ? "refused" : null));
        var finding = Check([.. samples], [Kill("web", 1, 2, at: 2)], replicas: 2);
        Assert.Equal(Verdict.Violated, finding.Verdict);
        Assert.StartsWith("longest gap 0.11 s by fault 1, 29 % of 100 failed (limit 10 %)", finding.Summary, StringComparison.Ordinal);
        Assert.StartsWith("web lost 1 of 2 tasks", Assert.Single(finding.Details), StringComparison.Ordinal);
    }

    [Fact]
    public void Slow_answers_break_the_limit_of_the_slowest_hundredth()
    {
        var samples = Enumerable.Range(0, 200).Select(i => Sample(i / 20.0, i % 50 == 0 ? 0.9 : 0.01, null));
        var finding = Check([.. samples], [], replicas: 1);
        Assert.Equal(Verdict.Violated, finding.Verdict);
        Assert.Equal("longest gap 0.00 s, 0 % of 200 failed, p99 900 ms (limit 500 ms)", finding.Summary);
    }

    [Fact]
    public void Single_slow_answer_of_a_few_is_mentioned_and_two_break_the_limit()
    {
        var samples = Samples(0, 0).Take(30).ToList();
        samples[3] = Sample(0.3, 0.9, null);
        var finding = Check(samples, [], replicas: 1);
        Assert.Equal(Verdict.Held, finding.Verdict);
        Assert.EndsWith("p99 900 ms (a single answer above the limit of 500 ms)", finding.Summary, StringComparison.Ordinal);
        samples[4] = Sample(0.4, 0.8, null);
        Assert.EndsWith("p99 900 ms (limit 500 ms)", Check(samples, [], replicas: 1).Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void Figure_that_exceeds_its_limit_by_little_does_not_look_equal()
    {
        ProbeSample[] samples = [Sample(1, 0.1, null), Sample(2, 0.1, "refused"), Sample(3.9, 0.102, null)];
        Assert.StartsWith("longest gap 2.002 s (limit 2 s)", Check(samples, [], replicas: 1).Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void Limit_that_is_exceeded_by_less_than_the_machine_was_late_is_undecided()
    {
        var samples = Samples(failsFrom: 5, failsTo: 7.3).Where(s => s.IsGood || s.Invoked < Seconds(5.5)).ToList();
        Assert.Equal(Verdict.Violated, Check(samples, [], replicas: 1, late: 0.2).Verdict);
        Assert.Equal(Verdict.Unknown, Check(samples, [], replicas: 1, late: 0.5).Verdict);
    }

    [Fact]
    public void Probe_that_is_never_answered_again_is_down_until_the_end()
    {
        var finding = Check(Samples(failsFrom: 5, failsTo: 10), [Kill("db", 1, 1)], replicas: 1);
        Assert.Equal(Verdict.Violated, finding.Verdict);
        Assert.Equal(
            "db.1 on w1 killed; the probe was not answered again. "
                + "web did not work without it. If db is back, web must connect to it again.",
            Assert.Single(finding.Details)
        );
    }

    [Fact]
    public void Probe_without_any_good_answer_is_violated() =>
        Assert.Equal(Verdict.Violated, Check(Samples(0, 10), [], replicas: 1).Verdict);

    [Fact]
    public void Probe_that_asked_nothing_is_unknown() => Assert.Equal(Verdict.Unknown, Check([], [], replicas: 1).Verdict);

    [Fact]
    public void Outage_is_blamed_on_the_fault_that_hit_the_service()
    {
        var outage = new Outage(Seconds(5), Seconds(5.1), Seconds(8), "refused", IsOver: true);
        var web = Kill("web", 1, 1, at: 4.9, number: 1);
        var cache = Kill("cache", 1, 1, at: 4.95, number: 2);
        var later = Kill("web", 1, 1, at: 9, number: 3);
        Assert.Same(web, OutageCause.Find(outage, [web, cache, later], "web"));
        Assert.Same(cache, OutageCause.Find(outage, [web, cache, later], "cache"));
        Assert.Null(OutageCause.Find(outage, [later, web with { Skipped = true }], "web"));
        Assert.Null(
            OutageCause.Find(outage with { From = Seconds(40), Noticed = Seconds(41) }, [web with { Recovered = Seconds(8) }], "web")
        );
    }

    [Fact]
    public void Outage_after_the_end_of_a_lasting_fault_is_described_as_such()
    {
        var fault = Kill("web", 1, 2, at: 1) with { What = "w1 powered off", End = Seconds(6) };
        var outage = new Outage(Seconds(6.5), Seconds(7), Seconds(9), "late", IsOver: true);
        Assert.Equal(
            "w1 powered off; the outage began 0.5 s after this had ended, and the probe was answered again after 2.5 s.",
            OutageCause.Explain(outage, fault, "web", [new StackService("web", 2, HasHealthCheck: true)], [fault])
        );
    }

    [Fact]
    public void Outage_lasts_until_the_next_answer_even_if_questions_overlap()
    {
        // The third and fourth question time out after two seconds, while later ones are answered at once.
        ProbeSample[] samples =
        [
            Sample(1, 0.1, null),
            Sample(2, 2, "late"),
            Sample(3, 2, "late"),
            Sample(3.5, 0.1, null),
            Sample(4, 2, "late"),
        ];
        Assert.Equal(
            [
                new Outage(Seconds(2), Seconds(4), Seconds(3.6), "late", IsOver: true),
                new Outage(Seconds(4), Seconds(6), Seconds(9), "late", IsOver: false),
            ],
            Outage.Find(samples, Seconds(9))
        );
    }

    [Theory]
    [InlineData(5, Verdict.Unknown)]
    [InlineData(8, Verdict.Violated)]
    public void Errors_in_a_stall_of_the_machine_prove_nothing(double from, Verdict verdict) =>
        Assert.Equal(verdict, Check(Samples(5, 6.5), [], replicas: 1, late: 1, stalls: new([(Seconds(from), Seconds(from + 1))])).Verdict);

    [Theory]
    [InlineData("kill", "web", 4, "Connection reset", null)]
    [InlineData("kill", "web", 7, "Connection reset", "no fault explains it")]
    [InlineData("pause", "web", 4, "no answer within 2 s", null)]
    [InlineData("pause", "db", 4, "status 503", null)]
    [InlineData("pause", "db", 4, "no answer within 2 s", "web must give up on db sooner")]
    [InlineData("update", "web", 4, "Connection reset", "On SIGTERM")]
    [InlineData("update", "web", 4, "Connection refused", "Add a health check to web")]
    [InlineData("update", "web", 4, "status 500, db: connection refused", "On SIGTERM")]
    public void Fault_excuses_only_the_errors_that_it_forces(string kind, string service, double at, string error, string? advice)
    {
        var samples = Samples(0, 0);
        samples[50] = Sample(5, 1, error);
        var fault = Kill(service, 2, 2, at) with { Kind = kind, End = Seconds(8), IsOnTasks = true };
        var finding = Check(samples, [fault], replicas: 2, probe: Web with { Errors = 0, ExcusesForced = true });
        Assert.Equal(advice is null ? Verdict.Held : Verdict.Violated, finding.Verdict);
        Assert.Contains(advice ?? "", string.Concat(finding.Details), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, Verdict.Violated)]
    [InlineData(false, Verdict.Held)]
    public void Single_replica_must_serve_in_its_update_if_the_new_task_starts_first(bool startsFirst, Verdict verdict)
    {
        var update = Kill("web", 1, 1) with { Kind = "update", End = Seconds(8), IsOnTasks = true };
        var probe = new ProbeHistory(Web with { Errors = 0, ExcusesForced = true }, Samples(5, 5.2));
        var web = new StackService("web", 1, HasHealthCheck: true) { StartsFirst = startsFirst };
        var finding = new ProbeAnswered(0).Check(new Evidence { Faults = [update], Stack = new([web], [probe], Seconds(10)) });
        Assert.Equal(verdict, finding.Verdict);
        Assert.Equal(startsFirst ? [] : [$"2 failed requests of {Web.Name}"], finding.Excused);
    }

    [Fact]
    public void Fault_without_an_effect_excuses_nothing()
    {
        var fault = Kill("db", 1, 1) with { End = Seconds(8), Unfelt = "it matched no packet" };
        var finding = Check(Samples(5, 5.2), [fault], replicas: 1, probe: Web with { Errors = 0, ExcusesForced = true });
        Assert.EndsWith("no fault explains it.", finding.Details[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0.5, Verdict.Violated)]
    [InlineData(2, Verdict.Unknown)]
    public void Time_in_which_the_lab_starts_a_node_is_not_blamed_on_the_application(double start, Verdict verdict)
    {
        var fault = Kill("web", 1, 1) with { Undoing = Seconds(start) };
        Assert.Equal(verdict, Check(Samples(5, 8), [fault], replicas: 1, probe: Web with { Errors = 1 }).Verdict);
    }

    [Theory]
    [InlineData(6.0, Verdict.Held)]
    [InlineData(5.5, Verdict.Violated)]
    [InlineData(null, Verdict.Unknown)]
    public void Excuse_ends_with_the_recovery(double? recovered, Verdict verdict)
    {
        var fault = Kill("web", 1, 1) with { Recovered = recovered is { } at ? Seconds(at) : null };
        Assert.Equal(verdict, Check(Samples(5, 6), [fault], replicas: 1, probe: Web with { Errors = 0, ExcusesForced = true }).Verdict);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_fault_excuses_a_wrong_answer(bool hasLimit)
    {
        var probe = Web with { Errors = 0, ExcusesForced = true, Expect = "42", Unset = hasLimit ? ProbeLimit.None : ProbeLimit.Errors };
        var samples = Samples(0, 0);
        samples[50] = Sample(5, 0.01, probe.Lack("41"));
        var finding = Check(samples, [Kill("web", 1, 1) with { End = Seconds(8) }], replicas: 1, probe: probe);
        Assert.Equal(Verdict.Violated, finding.Verdict);
        Assert.Contains("No fault excuses a wrong answer", finding.Details[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("web", Verdict.Violated)]
    [InlineData("web db", Verdict.Held)]
    public void Second_version_excuses_errors_only_if_it_replaces_a_single_server(string servers, Verdict verdict)
    {
        var update = Kill("web", 2, 2) with { Kind = "update", End = Seconds(8), IsOnTasks = true, ChangesVersion = true };
        update = update with { Hits = [.. update.Hits, new("db", 1, 1)], ReplacedServers = servers.Split(' ') };
        var samples = Samples(0, 0);
        samples[50] = Sample(5, 0.01, "status 500");
        Assert.Equal(verdict, Check(samples, [update], replicas: 2, probe: Web with { Errors = 0, ExcusesForced = true }).Verdict);
    }

    [Fact]
    public void Limits_that_the_user_did_not_set_give_remarks()
    {
        var probe = Web with { Errors = 0, ExcusesForced = true, Unset = ProbeLimit.Timeout | ProbeLimit.LongestGap };
        var samples = Samples(5, 8).ConvertAll(sample => sample.IsGood ? sample : sample with { Error = probe.Unanswered });
        var pause = Kill("db", 1, 1) with { Kind = "pause", End = Seconds(8), IsOnTasks = true };
        var finding = Check(samples, [pause], replicas: 1, probe: probe);
        Assert.Equal(Verdict.Held, finding.Verdict);
        Assert.Matches("^Remark: .* Set the probe's 'timeout'", finding.Details[^1]);
    }

    [Fact]
    public void Longer_gap_in_a_stall_does_not_hide_a_certain_one()
    {
        var samples = Samples(1, 4).Take(50).Concat(Samples(5, 9).Skip(50)).ToList();
        var stalls = new Stalls([(Seconds(5), Seconds(9))]);
        Assert.Equal(Verdict.Violated, Check(samples, [], replicas: 1, probe: Web with { Errors = 1 }, stalls: stalls).Verdict);
    }

    [Fact]
    public void Probe_that_is_down_in_the_end_does_not_hold_without_limits() =>
        Assert.Equal(Verdict.Unknown, Check(Samples(5, 10), [], replicas: 1, probe: Web with { Unset = ~ProbeLimit.None }).Verdict);

    [Fact]
    public void Failures_outside_all_faults_do_not_hold_without_limits()
    {
        var finding = Check(Samples(2, 3), [], replicas: 1, probe: Web with { Unset = ~ProbeLimit.None, ExcusesForced = true });
        Assert.Equal((Verdict.Unknown, "10 of 100 failed outside all faults"), (finding.Verdict, finding.Summary));
    }

    [Fact]
    public void Outage_after_a_failure_of_the_lab_is_unknown()
    {
        var broken = new Stalls([]).WithBrokenLab(Seconds(4.95), Seconds(10), "w1 did not start");
        var finding = Check(Samples(5, 10), [Kill("web", 1, 1)], replicas: 1, stalls: broken);
        Assert.Equal(Verdict.Unknown, finding.Verdict);
        Assert.EndsWith("w1 did not start", finding.Details[0], StringComparison.Ordinal);
    }

    private static Finding Check(
        IReadOnlyList<ProbeSample> samples,
        IReadOnlyList<FaultEvent> faults,
        int replicas,
        double late = 0,
        ProbeSpec? probe = null,
        Stalls? stalls = null
    ) =>
        new ProbeAnswered(0).Check(
            new Evidence
            {
                Faults = faults,
                Stack = new StackEvidence(
                    [new StackService("web", replicas, HasHealthCheck: false), new StackService("db", 1, HasHealthCheck: false)],
                    [new ProbeHistory(probe ?? Web, samples)],
                    Seconds(10)
                )
                {
                    Late = Seconds(late),
                    Stalls = stalls ?? new([]),
                },
            }
        );

    /// <summary>A hundred questions in ten seconds. Those in the given time fail.</summary>
    private static List<ProbeSample> Samples(double failsFrom, double failsTo) =>
        [
            .. Enumerable
                .Range(0, 100)
                .Select(i => i / 10.0)
                .Select(at => Sample(at, 0.01, at >= failsFrom && at < failsTo ? "Connection refused" : null)),
        ];

    private static ProbeSample Sample(double at, double latency, string? error) => new(Seconds(at), Seconds(at + latency), error);

    private static FaultEvent Kill(string service, int tasks, int of, double at = 4.95, int number = 1) =>
        new(number, "kill", $"{service}.1 on w1 killed", Seconds(at), Seconds(at + 0.02), Skipped: false, Error: null)
        {
            Hits = [new ServiceHit(service, tasks, of)],
        };

    private static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);
}
