using System.Collections.Concurrent;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Scenarios;

namespace Swarm.Chaos.OwnTests;

/// <summary>Runs a team's tests, never twice at the same time, because they may share their data.</summary>
/// <param name="run">If it is cancelled, it kills the tests and returns their output so far.</param>
/// <param name="connections">Returns a number that grows with each connection of the tests to the stack.</param>
/// <param name="logs">The folder for the output of runs that failed, or <c>null</c>.</param>
internal sealed class TestRuns(TestSpec spec, RunCommand run, Func<long> connections, string? logs, TimeProvider time)
{
    /// <summary>The failures before the faults that are final, and the passes that outweigh a failure after a recovery.</summary>
    private const int Repeats = 3;

    private const string SlowAdvice =
        "The application may be slow to recover, or have lost something. To accept that time, set --grace or 'grace'.";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    /// <summary>How long the first run waits for the probes, which may never be answered.</summary>
    private static readonly TimeSpan ProbeWait = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan FirstLimit = TimeSpan.FromHours(1);
    private static readonly TimeSpan Margin = TimeSpan.FromMinutes(1);

    private readonly ConcurrentQueue<(DateTimeOffset Began, DateTimeOffset Ended, string? Error)> _runs = new();
    private long? _firstTry;
    private int _failedTries;

    /// <summary>The number of runs that have passed without a connection to the stack.</summary>
    private int _idle;
    private Failure? _lastDuring;

    /// <summary>Is called when the tests have passed for the first time, before they are repeated.</summary>
    public Func<CancellationToken, Task> OnStarted { get; init; } = static _ => Task.CompletedTask;

    /// <summary>Is told what a wait is for.</summary>
    public Action<string> Say { get; init; } = static _ => { };

    /// <summary>The time of one run before the faults.</summary>
    public TimeSpan Duration { get; private set; }

    public IReadOnlyList<string> LastFailure { get; private set; } = [];

    private TimeSpan Limit => Duration == TimeSpan.Zero ? FirstLimit : (Duration * Repeats) + Margin;

    /// <param name="zero">The moment from which the times of the result count.</param>
    public IReadOnlyList<ProbeSample> Runs(DateTimeOffset zero) =>
        [.. _runs.Select(one => new ProbeSample(one.Began - zero, one.Ended - zero, one.Error))];

    /// <summary>Returns whether the tests pass on a stack that may still be starting. They must then pass again.</summary>
    /// <param name="isReady">Whether all probes are answered.</param>
    /// <exception cref="RunException">They do not pass without a fault.</exception>
    public async Task<bool> TryAsync(bool isReady, Action<string> say, CancellationToken cancellation)
    {
        _firstTry ??= time.GetTimestamp();
        if (!isReady && time.GetElapsedTime(_firstTry.Value) < ProbeWait)
        {
            return false;
        }

        say($"running the tests: {spec.Command}");
        if (await RunAsync(cancellation) is { } failure)
        {
            LastFailure = [$"the tests fail: {failure.Reason}", .. Quote(failure, "baseline")];
            if (isReady && ++_failedTries == Repeats)
            {
                throw new RunException("before any fault, " + string.Join("\n  ", LastFailure));
            }

            await Task.Delay(RetryInterval, time, cancellation);
            return false;
        }

        await OnStarted(cancellation);
        var start = time.GetTimestamp();
        if (await RunAsync(cancellation) is { } again)
        {
            throw new RunException(
                $"the tests passed once and then failed without a fault ({again.Reason}): they must be repeatable on the same data\n  "
                    + string.Join("\n  ", Quote(again, "baseline"))
            );
        }

        Duration = time.GetElapsedTime(start);
        return true;
    }

    /// <summary>Runs the tests again and again until <paramref name="stop"/>, and waits for the last run.</summary>
    public async Task<Finding> DuringAsync(string fault, Task stop, CancellationToken cancellation)
    {
        var (runs, failures, first) = (0, 0, (List<string>?)null);
        var before = _idle;
        do
        {
            runs++;
            if (await RunAsync(cancellation) is { } failure)
            {
                (failures, _lastDuring) = (failures + 1, failure);
                first ??= [failure.Reason, .. Quote(failure, $"during {fault}")];
            }

            await Task.Delay(Pause, time, cancellation);
        } while (!stop.IsCompleted);

        var (property, summary) = ($"tests during {fault}", $"{runs - failures} of {runs} passed");
        if (first is not null && spec.CountsDuring)
        {
            return Violated(property, summary, first) with { Gist = $"the tests failed in {failures} of {runs} runs before the recovery" };
        }

        return Passed(property, summary, before) with
        {
            Excused = first is null ? [] : ["failed tests before a recovery (add --during)"],
        };
    }

    /// <summary>Runs the tests after a recovery. If they fail, repeats them to find out whether that lasts.</summary>
    /// <param name="recovered">When the period began that proved the recovery. The grace counts from then.</param>
    /// <param name="steady">The time for which they must keep passing.</param>
    /// <param name="limit">The time after which a failure lasts.</param>
    /// <param name="backoff">The grace after this fault, unless the user has set one.</param>
    public async Task<(Finding Finding, bool Passes)> AfterAsync(
        string fault,
        DateTimeOffset? recovered,
        TimeSpan steady,
        TimeSpan limit,
        TimeSpan? backoff,
        CancellationToken cancellation
    )
    {
        var (property, start) = ($"tests after {fault}", time.GetUtcNow());
        var (graceEnd, before) = (recovered + (spec.Grace ?? backoff), _idle);
        var (passes, last) = (0, _lastDuring?.Began >= graceEnd ? _lastDuring : null);
        var output = last is null ? null : Quote(last, $"after {fault}");

        var suspicions = new Suspicions(Say, graceEnd - start is { } grace && grace > limit ? grace : limit, time);

        // The tests have run while the recovery was being proven, and that time counts if they have passed.
        var passing = _lastDuring?.Ended > recovered ? _lastDuring.Ended : recovered ?? start;
        while (passes < (last is null ? 1 : Repeats) || time.GetUtcNow() - (last?.Ended ?? passing) < steady)
        {
            passes++;
            if (await RunAsync(cancellation) is { } failure)
            {
                (passes, last) = (0, failure);
                output ??= Quote(failure, $"after {fault}");
                if (failure.Began >= start + limit && failure.Began >= (graceEnd ?? start))
                {
                    var lasting = $"keep failing for {(failure.Ended - (recovered ?? start)).TotalSeconds:0} s ({failure.Reason})";
                    return (Violated(property, lasting, output) with { Gist = $"the tests {lasting}" }, false);
                }

                suspicions.Report([("the tests", () => $"the tests still fail ({failure.Reason})")]);
            }

            await Task.Delay(Pause, time, cancellation);
        }

        if (last is null || output is null)
        {
            return (Passed(property, "passed", before), true);
        }

        var summary = $"failed for {(last.Ended - (recovered ?? start)).TotalSeconds:0.0} s, then passed";
        if (last.Began >= graceEnd)
        {
            return (Violated(property, summary, output) with { Gist = $"the tests {summary}" }, true);
        }

        return (
            last.Ended <= graceEnd ? Passed(property, summary, before) : Finding.Unknown(property, summary, [SlowAdvice, .. output]),
            true
        );
    }

    /// <summary>Whether most runs since a moment have failed in about their usual time, which a lack of CPU does not explain.</summary>
    public bool FailPromptly(DateTimeOffset since)
    {
        var runs = _runs.Where(one => one.Began >= since).ToList();
        var prompt = runs.Count(one => one.Error is not null && one.Ended - one.Began <= (Duration * 2) + Pause);
        return prompt >= Repeats && prompt * 2 > runs.Count;
    }

    private static Finding Violated(string property, string summary, List<string> output) =>
        Finding.Violated(property, summary, output) with
        {
            QuotesOutput = true,
        };

    private Finding Passed(string property, string summary, int idleBefore)
    {
        const string reason = "Tests that are cached, or that skip themselves, show nothing about the fault.";
        return _idle == idleBefore
            ? Finding.Held(property, summary)
            : Finding.Unknown(property, $"{summary}, but {_idle - idleBefore} opened no connection to the stack", reason);
    }

    /// <summary>Saves the output of a failure, and returns its end. There is room for two more lines in a finding.</summary>
    private List<string> Quote(Failure failure, string phase)
    {
        List<string> lines = [.. failure.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).TakeLast(Finding.MaxDetails - 3)];
        if (logs is not null)
        {
            var path = Path.Combine(Directory.CreateDirectory(logs).FullName, "tests.log");
            File.AppendAllText(path, $"--- {phase}: {failure.Reason}\n{failure.Output}\n");
            lines.Add($"whole output: {Path.Combine(logs, Path.GetFileName(path))}");
        }

        return lines;
    }

    /// <summary>Returns <c>null</c> if the tests pass.</summary>
    private async Task<Failure?> RunAsync(CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(Limit, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        var (began, known) = (time.GetUtcNow(), connections());
        var (status, output) = await run(spec.Command, both.Token);
        cancellation.ThrowIfCancellationRequested();
        var reason = limit.IsCancellationRequested ? $"timed out after {Limit.TotalSeconds:0} s" : $"exit status {status}";
        _idle += status == 0 && connections() == known ? 1 : 0;
        _runs.Enqueue((began, time.GetUtcNow(), status == 0 ? null : reason));
        return status == 0 ? null : new Failure(reason, output, began, time.GetUtcNow());
    }

    private sealed record Failure(string Reason, string Output, DateTimeOffset Began, DateTimeOffset Ended);
}
