using System.Collections.Concurrent;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Stores;

/// <summary>Runs the clients of one workload against a store of the application, and judges what they saw.</summary>
internal sealed class StoreWorkload : IDisposable
{
    /// <summary>The further pause after an operation that failed, so that an outage does not fill the history.</summary>
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan RereadInterval = TimeSpan.FromSeconds(1);

    private readonly StoreSpec _spec;
    private readonly TimeProvider _time;
    private readonly StoreValues _values;
    private readonly List<StoreClient> _clients;

    /// <summary>Has its own clock, because the first operations happen before that of the run starts.</summary>
    private readonly HistoryRecorder _history;

    /// <summary>The acknowledged write of each key before the faults.</summary>
    private readonly Dictionary<string, Operation> _trials = [];

    /// <summary>When the latest acknowledged write of each client began.</summary>
    private readonly ConcurrentDictionary<int, TimeSpan> _written = new();

    private volatile string? _lastError;

    /// <param name="places">One for each client.</param>
    public StoreWorkload(StoreSpec spec, IEnumerable<IClientPlace> places, TimeProvider time)
    {
        (_spec, _time, _values, _history) = (spec, time, new StoreValues(spec.Index), new HistoryRecorder(time));
        _clients = [.. places.Select((place, i) => new StoreClient(spec, i + 1, place, _history, time))];
    }

    private IEnumerable<StoreClient> Readers => _clients.DistinctBy(client => client.Member);

    /// <summary>
    /// Writes each key, and reads it through each member. Returns what failed, and resumes there in the next call. Without this
    /// trial, a mistake in the operations would look like lost writes.
    /// </summary>
    public async Task<IReadOnlyList<string>> TryAsync(CancellationToken cancellation)
    {
        var problems = new List<string>();
        foreach (var client in Readers.TakeWhile(_ => _trials.Count < _spec.Model.Keys.Count))
        {
            if (await TryWritesAsync(client, cancellation) is { } problem)
            {
                problems.Add($"{_spec.Name}: {problem}");
            }
        }

        if (_trials.Count < _spec.Model.Keys.Count)
        {
            return problems;
        }

        // An earlier attempt without an answer may have replaced the acknowledged value.
        var written = _history.Operations().Where(operation => operation.IsWrite).ToLookup(write => write.Key, write => write.Value);
        return
        [
            .. (await ReadAllAsync(cancellation))
                .Where(read => !written[read.Key].Intersect(read.Values ?? [read.Value ?? ""]).Any())
                .Select(read => $"{_spec.Name}: {read}: {read.Error ?? $"it lacks the value of {_trials[read.Key]}"}"),
        ];
    }

    /// <summary>Runs the clients until <paramref name="stop"/>, and waits for the answers that are open.</summary>
    public Task RunAsync(long seed, CancellationToken stop) =>
        Task.WhenAll(_clients.Select(client => RunAsync(client, SeededRandom.For(seed, $"{_spec.Name} {client.Number}"), stop)));

    /// <summary>Returns a problem unless a write that began after a moment was acknowledged.</summary>
    public string? Unwritten(DateTimeOffset since) =>
        _written.Values.Any(at => _history.StartedAt + at >= since) ? null : $"{_spec.Name}: no write is acknowledged: {_lastError}";

    /// <summary>Reads the store until the verdict is final, at most for <paramref name="limit"/>.</summary>
    /// <param name="zero">The moment from which the times of the result count.</param>
    public async Task<(Finding Finding, IReadOnlyList<Operation> Operations)> FinishAsync(
        DateTimeOffset zero,
        TimeSpan limit,
        CancellationToken cancellation
    )
    {
        var (start, changed, summary) = (_history.Now, _history.Now, "");
        while (true)
        {
            var final = Shifted(await ReadAllAsync(cancellation));
            var history = Shifted(_history.Operations());
            var judged = _spec.Model.Judge(_spec.Name, history, final, _time);
            if (judged.Finding.Summary != summary)
            {
                (changed, summary) = (_history.Now, judged.Finding.Summary);
            }

            if (_history.Now - changed >= judged.Patience || _history.Now - start > limit)
            {
                return (
                    judged.Finding,
                    history.ConvertAll(operation => operation with { Anomaly = judged.Anomalies.GetValueOrDefault(operation) })
                );
            }

            await Task.Delay(RereadInterval, _time, cancellation);
        }

        List<Operation> Shifted(IEnumerable<Operation> operations)
        {
            var lead = zero - _history.StartedAt;
            return
            [
                .. operations.Select(operation =>
                    operation with
                    {
                        Invoked = operation.Invoked - lead,
                        Completed = operation.Completed - lead,
                    }
                ),
            ];
        }
    }

    public void Dispose() => _clients.ForEach(client => client.Dispose());

    private async Task<string?> TryWritesAsync(StoreClient client, CancellationToken cancellation)
    {
        if (await client.AskAsync(new StoreRequest(StoreRequest.Setup), cancellation) is { Outcome: not Outcome.Ok } failed)
        {
            return $"the setup of client {client.Number} failed: {failed.Text}";
        }

        foreach (var key in _spec.Model.Keys.Where(key => !_trials.ContainsKey(key)))
        {
            var write = await client.CallAsync(_spec.Model.Write(key, _values.Next()), cancellation);
            if (write.Outcome != Outcome.Ok)
            {
                return $"{write}: {write.Error}";
            }

            _trials[key] = write;
        }

        return null;
    }

    private async Task<IEnumerable<Operation>> ReadAllAsync(CancellationToken cancellation)
    {
        var reads = new List<Operation>();
        foreach (var key in _spec.Model.Keys)
        {
            reads.AddRange(await Task.WhenAll(Readers.Select(client => client.CallAsync(_spec.Model.Read(key), cancellation))));
        }

        return reads;
    }

    private async Task RunAsync(StoreClient client, SeededRandom dice, CancellationToken stop)
    {
        Operation? last = null;
        while (!stop.IsCancellationRequested)
        {
            last = await client.CallAsync(_spec.Model.Next(dice, _values, last), CancellationToken.None);
            var pause = dice.Between(TimeSpan.Zero, _spec.Every * 2);
            if (last.Outcome != Outcome.Ok)
            {
                (_lastError, pause) = (last.Error, pause + Backoff);
            }
            else if (last.IsWrite)
            {
                _written[client.Number] = last.Invoked;
            }

            await Task.Delay(pause, _time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        }
    }
}
