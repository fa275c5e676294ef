using System.Collections.Concurrent;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Probes;

/// <summary>
/// Asks the question of a probe at a fixed rate and records the answers. A question does not wait for the answer to the one
/// before, because a client that waits would miss most of an outage.
/// </summary>
internal sealed class ProbeRun(ProbeSpec spec, IQuestion question, TimeProvider time) : IDisposable
{
    private readonly ConcurrentQueue<ProbeSample> _samples = new();
    private volatile string? _last = "not asked yet";

    public ProbeSpec Spec => spec;

    /// <summary>The recorded answers, ordered by the time of the question.</summary>
    public IReadOnlyList<ProbeSample> Samples => [.. _samples.OrderBy(s => s.Invoked)];

    /// <summary>The error of the latest answer. <c>null</c> if it was good.</summary>
    public string? Problem => _last;

    /// <summary>Asks once and records nothing. Returns the error, or <c>null</c> for a good answer.</summary>
    public async Task<string?> TryAsync(CancellationToken stop)
    {
        using var limit = new CancellationTokenSource(spec.Timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stop);
        try
        {
            return await question.AskAsync(both.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return spec.Unanswered;
        }
    }

    /// <summary>Asks until cancelled. Completes when the last question has ended.</summary>
    public async Task RunAsync(HistoryRecorder history, CancellationToken stop)
    {
        // At most Timeout / Every questions are open at once, because each ends after its time limit.
        var open = new List<Task>();
        var next = history.Now;
        try
        {
            while (true)
            {
                open.RemoveAll(asked => asked.IsCompleted);
                open.Add(AskAsync(history, stop));
                next = next + spec.Every is var planned && planned > history.Now ? planned : history.Now;
                if (next - history.Now is { Ticks: > 0 } wait)
                {
                    await Task.Delay(wait, time, stop);
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            await Task.WhenAll(open);
        }
    }

    public void Dispose() => (question as IDisposable)?.Dispose();

    private async Task AskAsync(HistoryRecorder history, CancellationToken stop)
    {
        var invoked = history.Now;
        try
        {
            var problem = await TryAsync(stop);
            _samples.Enqueue(new ProbeSample(invoked, history.Now, problem));
            _last = problem;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The run is over. A question without an answer says nothing.
        }
    }
}
