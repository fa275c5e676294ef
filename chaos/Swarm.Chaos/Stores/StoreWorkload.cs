using System.Collections.Concurrent;
using Swarm.Chaos.Access;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Stores;

/// <summary>Runs the clients of one workload against a store of the application, and judges what they saw.</summary>
internal sealed class StoreWorkload : IDisposable
{
    /// <summary>The further pause after an operation that failed, so that an outage does not fill the history.</summary>
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan RereadInterval = TimeSpan.FromSeconds(1);

    /// <summary>The pause after a list for each of its values, so that the history of a long run does not grow with its square.</summary>
    private static readonly TimeSpan PausePerValue = TimeSpan.FromMilliseconds(1);

    private readonly TimeProvider _time;
    private readonly StoreValues _values;
    private readonly List<StoreClient> _clients;

    /// <summary>One client for each member that only lists, because a list that hangs must not stop the writes.</summary>
    private readonly List<StoreClient> _listers;

    /// <summary>Has its own clock, because the first operations happen before that of the run starts.</summary>
    private readonly HistoryRecorder _history;

    /// <summary>When the latest acknowledged write of each client began.</summary>
    private readonly ConcurrentDictionary<StoreClient, TimeSpan> _written = new();

    private volatile string? _lastError;
    private bool _hasWritten;
    private TimeSpan _trialEnd;

    /// <param name="places">One for each client.</param>
    public StoreWorkload(StoreSpec spec, IReadOnlyList<IClientPlace> places, TimeProvider time)
    {
        (Spec, _time, _values, _history) = (spec, time, new StoreValues(spec.Index, spec.Count), new HistoryRecorder(time));
        var listed = spec.Model.Reads is [{ ReturnsMany: true }] ? places.DistinctBy(place => place.Member) : [];
        var all = places
            .Concat(listed.Select(place => place.Another()))
            .Select((place, i) => new StoreClient(spec, i + 1, place, _values, _history, time))
            .ToList();
        (_clients, _listers) = (all[..places.Count], all[places.Count..]);
    }

    public StoreSpec Spec { get; }

    private IEnumerable<StoreClient> Readers => _clients.DistinctBy(client => client.Member);

    /// <summary>Writes through one member, and reads through each. Returns what failed, and resumes there in the next call.</summary>
    public async Task<IReadOnlyList<string>> TryAsync(CancellationToken cancellation)
    {
        var problems = new List<string?>();
        foreach (var client in Readers.TakeWhile(_ => !_hasWritten))
        {
            problems.Add(await TryWritesAsync(client, cancellation));
            _hasWritten = problems[^1] is null;
        }

        if (_hasWritten)
        {
            problems = (await ReadAllAsync(cancellation)).ConvertAll(read => StoreTrial.Problem(read) ?? Misfit(read));
        }

        _trialEnd = _history.Now;
        return [.. problems.OfType<string>().Select(problem => $"{Spec.Name}: {problem}")];

        string? Misfit(Operation read) => Spec.Model.Misfit(read, _history.Operations()) is { } reason ? $"{read}: {reason}" : null;
    }

    /// <summary>Runs the clients until <paramref name="stop"/>, and waits for the writes that are open.</summary>
    public Task RunAsync(long seed, CancellationToken stop) =>
        Task.WhenAll([
            .. _clients.Select(client => RunAsync(client, SeededRandom.For(seed, $"{Spec.Name} {client.Number}"), stop)),
            .. _listers.Select(client => ListAsync(client, stop)),
        ]);

    /// <summary>Returns the members that have acknowledged a write that began after a moment.</summary>
    public IEnumerable<string> Writers(DateTimeOffset since) =>
        _written.Where(write => _history.StartedAt + write.Value >= since).Select(write => write.Key.Member).Distinct();

    /// <summary>Returns a problem unless a write that began after a moment was acknowledged.</summary>
    public string? Unwritten(DateTimeOffset since) => Writers(since).Any() ? null : $"{Spec.Name}: no write is acknowledged: {_lastError}";

    /// <param name="zero">The moment from which the times of the result count.</param>
    public List<Operation> Operations(DateTimeOffset zero) => Shifted(_history.Operations(), zero);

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
            var asked = _history.Now;
            var final = Shifted(await ReadAllAsync(cancellation), zero);
            var history = Operations(zero);
            var judged = Spec.Model.Judge(Spec.Name, history, final, _time);
            if (judged.Finding.Summary != summary)
            {
                (changed, summary) = (asked, judged.Finding.Summary);
            }

            if (asked - changed >= judged.Patience || asked - start >= limit)
            {
                return (
                    judged.Finding,
                    history.ConvertAll(operation => operation with { Anomaly = judged.Anomalies.GetValueOrDefault(operation) })
                );
            }

            await Task.Delay(RereadInterval, _time, cancellation);
        }
    }

    public void Dispose()
    {
        _clients.ForEach(client => client.Dispose());
        _listers.ForEach(client => client.Dispose());
    }

    private List<Operation> Shifted(IEnumerable<Operation> operations, DateTimeOffset zero)
    {
        var lead = zero - _history.StartedAt;
        return
        [
            .. operations.Select(operation =>
                operation with
                {
                    Invoked = operation.Invoked - lead,
                    Completed = operation.Completed - lead,
                    IsTrial = operation.Invoked < _trialEnd,
                }
            ),
        ];
    }

    private async Task<string?> TryWritesAsync(StoreClient client, CancellationToken cancellation)
    {
        if (await client.AskAsync(new StoreRequest(StoreRequest.Setup), cancellation) is { Outcome: not Outcome.Ok } failed)
        {
            return $"the setup of client {client.Number} failed: {failed.Text}";
        }

        return await Spec.Model.TryAsync(new StoreTrial(Spec, client, _values, _history.Operations(), _time), cancellation);
    }

    private async Task<List<Operation>> ReadAllAsync(CancellationToken cancellation)
    {
        var reads = new List<Operation>();
        foreach (var read in Spec.Model.Reads)
        {
            reads.AddRange(await Task.WhenAll(Readers.Select(client => client.CallAsync(read, cancellation))));
        }

        return reads;
    }

    private async Task RunAsync(StoreClient client, SeededRandom dice, CancellationToken stop)
    {
        Operation? last = null;
        var pause = TimeSpan.Zero;
        foreach (var request in Spec.Model.Requests(dice, _values, () => last!))
        {
            await Task.Delay(pause + request.After, _time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            if (stop.IsCancellationRequested)
            {
                return;
            }

            last = await client.CallAsync(request, CancellationToken.None);
            pause = dice.Between(TimeSpan.Zero, Spec.Every * 2);
            if (last.Outcome != Outcome.Ok)
            {
                (_lastError, pause) = (last.Error, pause + Backoff);
            }
            else if (last.IsProgress)
            {
                _written[client] = last.Invoked;
            }
        }
    }

    private async Task ListAsync(StoreClient client, CancellationToken stop)
    {
        try
        {
            while (true)
            {
                var list = await client.CallAsync(Spec.Model.Reads[0], stop);
                var pause = PausePerValue * (list.Values?.Count ?? 0);
                await Task.Delay(pause > RereadInterval ? pause : RereadInterval, _time, stop);
            }
        }
        catch (Exception e) when ((e is IOException || ClusterAccess.IsNoAnswer(e)) && stop.IsCancellationRequested)
        {
            // The final lists replace one that is still open.
        }
    }
}
