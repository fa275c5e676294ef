using Microsoft.Extensions.Time.Testing;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Recovering;

namespace Swarm.Chaos.Tests.Recovering;

public sealed class RecoveryTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    private readonly FakeTimeProvider _time = new();

    /// <summary>Says whether a request fails, by its number since the tasks have run.</summary>
    private Func<int, bool> _fails = _ => false;

    private Func<int, int> _milliseconds = _ => 20;
    private CallHistory _calls = CallHistory.Empty;
    private int _status = 503;
    private DateTimeOffset _complete;

    [Theory]
    [InlineData("....", true)]
    [InlineData("xxx....", true)]
    [InlineData("....x", false)]
    [InlineData("...x....", false)]
    [InlineData("...x.........", true)]
    public void Good_answers_that_ended_in_a_failure_lengthen_the_proof(string answers, bool isProven) =>
        Assert.Equal(isProven, SteadyPeriod.Of(answers.Select((answer, i) => Sample(i, answer == 'x')), least: 4, tolerance: 0).IsProven);

    [Theory]
    [InlineData(4, 5, 0)]
    [InlineData(1, 15, 0)]
    [InlineData(1, 5, 0.5)]
    public async Task Pool_with_dead_connections_does_not_recover(int dead, int size, double tolerance)
    {
        var recovery = await WithBaselineAsync(tolerance);
        _fails = request => request % size < dead;
        var proof = await _time.DriveAsync(() => recovery.ProveAsync(Limit, CancellationToken.None));
        Assert.Null(proof.From);
        Assert.Matches(@"^web: \d+ of \d+ requests failed: status 503$", Assert.Single(proof.Problems));
    }

    [Fact]
    public async Task Period_that_begins_just_within_the_limit_may_end_after_it()
    {
        var recovery = await WithBaselineAsync(0);
        _fails = request => request <= 199;
        Assert.Equal(
            _time.GetUtcNow() + (Interval * 199),
            (await _time.DriveAsync(() => recovery.ProveAsync(Limit, CancellationToken.None))).From
        );
    }

    [Fact]
    public async Task Failures_that_the_baseline_had_do_not_prevent_a_recovery()
    {
        _fails = request => request % 4 == 3;
        var recovery = await WithBaselineAsync(0.5);
        Assert.NotNull((await _time.DriveAsync(() => recovery.ProveAsync(Limit, CancellationToken.None))).From);
    }

    [Fact]
    public async Task Good_answers_prove_nothing_while_a_task_is_missing()
    {
        var recovery = await WithBaselineAsync(0);
        _complete = DateTimeOffset.MaxValue;
        Assert.Equal(["web has 1 of 2 tasks"], (await _time.DriveAsync(() => recovery.ProveAsync(Limit, CancellationToken.None))).Problems);
    }

    [Fact]
    public async Task Application_that_fails_without_a_fault_has_no_baseline()
    {
        _fails = request => request % 4 == 3;
        var refusal = await Assert.ThrowsAsync<RunException>(() => WithBaselineAsync(0));
        Assert.StartsWith("the baseline failed", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 200, null)]
    [InlineData(3, 5000, null)]
    [InlineData(1, 210, "web: a response takes 210 ms, but took 20 ms before")]
    public async Task Most_responses_must_be_less_than_ten_times_slower(int every, int milliseconds, string? problem)
    {
        var recovery = await WithBaselineAsync(0);
        _milliseconds = request => request % every == 0 ? milliseconds : 20;
        var proof = await _time.DriveAsync(() => recovery.ProveAsync(Limit, CancellationToken.None));
        Assert.Equal((problem, false), (proof.Problems.SingleOrDefault(), proof.IsCertain));
    }

    [Theory]
    [InlineData(503, 5, 20, 0, true)]
    [InlineData(503, 5, 1000, 0, false)]
    [InlineData(503, 1, 1000, 0, true)]
    [InlineData(503, 1, 20, 8, false)]
    [InlineData(502, 1, 20, 0, false)]
    public async Task Errors_are_certain_unless_lateness_explains_them(int status, int every, int milliseconds, int start, bool isCertain)
    {
        var recovery = await WithBaselineAsync(0);
        (_status, _fails, _complete) = (status, request => request % every == 0, _time.GetUtcNow().AddSeconds(start));
        _milliseconds = request => _fails(request) ? milliseconds : 20;
        var proof = await _time.DriveAsync(() => recovery.ProveAsync(Limit, CancellationToken.None));
        Assert.Equal((null, isCertain), (proof.From, proof.IsCertain));
    }

    [Theory]
    [InlineData(1000, true)]
    [InlineData(25, false)]
    public async Task Too_few_wrong_statuses_at_the_limit_are_followed_until_they_suffice_or_end(int last, bool isCertain)
    {
        var recovery = await WithBaselineAsync(0);
        var end = _time.GetUtcNow() + (Interval * last);
        _fails = _ => _time.GetUtcNow() < end;
        var proof = await _time.DriveAsync(() => recovery.ProveAsync(Interval * 20, CancellationToken.None));
        Assert.Equal((null, isCertain), (proof.From, proof.IsCertain));
    }

    [Theory]
    [InlineData(550, false)]
    [InlineData(90, true)]
    public async Task Baseline_of_a_busy_machine_does_not_hide_a_page_that_is_never_fast_again(int fastest, bool recovers)
    {
        _milliseconds = request => request % 10 == 5 ? 15 : 80;
        var recovery = await WithBaselineAsync(0);
        _milliseconds = request => request % 10 == 5 ? fastest : 550;
        Assert.Equal(recovers, (await _time.DriveAsync(() => recovery.ProveAsync(Limit, CancellationToken.None))).From is not null);
    }

    [Fact]
    public async Task Page_that_grows_is_compared_with_its_last_recovery()
    {
        var recovery = await WithBaselineAsync(0);
        foreach (var milliseconds in (int[])[150, 600])
        {
            _milliseconds = _ => milliseconds;
            Assert.NotNull((await _time.DriveAsync(() => recovery.ProveAsync(Limit, CancellationToken.None))).From);
        }
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(60, false)]
    public async Task Steady_call_must_return_and_the_wait_for_it_is_announced_once(int silence, bool recovers)
    {
        var recovery = await WithBaselineAsync(0);
        var (call, second, start) = (new Call("front", "back"), TimeSpan.FromSeconds(1), _time.GetUtcNow());
        CallSample[] samples =
        [
            new(call, start - second, start, 2),
            new(call, start + (second * silence), start + (second * (silence + 1)), 2),
        ];
        _calls = new CallHistory(samples, [new SteadyCall(call, second, 2)]);
        var said = new List<string>();
        var options = new ProofOptions { Say = said.Add, Describe = silent => $"no call to {silent.Call.To}" };

        var proof = await _time.DriveAsync(() => recovery.ProveAsync(Limit, options, CancellationToken.None));

        Assert.Equal((true, recovers ? 0 : 1), (proof.From is not null, proof.Unreturned.Count));
        Assert.Matches(@"^no call to back; waiting up to [56] s$", Assert.Single(said));
    }

    [Fact]
    public async Task Call_is_not_missed_before_anyone_has_looked()
    {
        var recovery = await WithBaselineAsync(0);
        var (call, second, start) = (new Call("front", "back"), TimeSpan.FromSeconds(1), _time.GetUtcNow());
        _calls = new CallHistory([new(call, start - second, start, 2)], [new SteadyCall(call, second, 2)]) { Until = start };
        await _time.DriveAsync(() => recovery.ProveAsync(Limit, new ProofOptions { Say = Assert.Fail }, CancellationToken.None));
        Assert.True(_time.GetUtcNow() - start > Limit * 2);
    }

    [Fact]
    public async Task Wait_ends_when_another_violation_is_certain()
    {
        var recovery = await WithBaselineAsync(0);
        _fails = _ => true;
        var (start, options) = (_time.GetUtcNow(), new ProofOptions { IsDecidedAsync = _ => Task.FromResult(true) });
        var proof = await _time.DriveAsync(() => recovery.ProveAsync(Limit, options, CancellationToken.None));
        Assert.True(proof.IsAbandoned && _time.GetUtcNow() - start < Limit / 2);
    }

    private ProbeSample Sample(int number, bool fails) =>
        new(Interval * number, (Interval * number) + TimeSpan.FromMilliseconds(_milliseconds(number)), fails ? $"status {_status}" : null);

    private async Task<Recovery> WithBaselineAsync(double tolerance)
    {
        var witness = new Witness("web", 20, tolerance, since => [
                [.. Enumerable.Range(0, (int)((_time.GetUtcNow() - since) / Interval)).Select(i => Sample(i, _fails(i)))],
            ]) { ComparesLatency = true };
        var recovery = new Recovery(
            [witness],
            _ => Task.FromResult<IReadOnlyList<string>>(_time.GetUtcNow() < _complete ? ["web has 1 of 2 tasks"] : []),
            TimeSpan.FromSeconds(1),
            _time
        )
        {
            Calls = () => _calls,
        };
        await _time.DriveAsync(() => recovery.TakeBaselineAsync(Limit, CancellationToken.None));
        return recovery;
    }
}
