using System.Collections.Concurrent;
using Swarm.Chaos.Access;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;

namespace Swarm.Chaos.Stores;

/// <summary>Runs the clients of one workload against a store of the application, and judges what they saw.</summary>
internal sealed class StoreWorkload : IDisposable
{
    /// <summary>Clients are this many times slower while a verdict waits for a queue, which would otherwise grow with each fault.</summary>
    private const int Relief = 4;

    /// <summary>The least number of writes by each client between two lists, unless they take longer than a second.</summary>
    private const int WritesPerList = 5;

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

    /// <summary>One client for each member that reads for a verdict while the others go on.</summary>
    private readonly List<StoreClient> _judges;

    /// <summary>Has its own clock, because the first operations happen before that of the run starts.</summary>
    private readonly HistoryRecorder _history;

    /// <summary>When the latest acknowledged write of each client began.</summary>
    private readonly ConcurrentDictionary<StoreClient, TimeSpan> _written = new();

    private volatile string? _lastError;
    private volatile bool _isBehind;
    private bool _hasWritten;
    private TimeSpan _trialEnd;

    /// <param name="places">One for each client.</param>
    public StoreWorkload(StoreSpec spec, IReadOnlyList<IClientPlace> places, TimeProvider time)
    {
        (Spec, _time, _values, _history) = (spec, time, new StoreValues(spec.Index, spec.Count), new HistoryRecorder(time));
        var members = places.DistinctBy(place => place.Member).ToList();
        var listed = spec.Model.Reads is [{ ReturnsMany: true }] ? members : [];
        var all = places
            .Concat(listed.Concat(members).Select(place => place.Another()))
            .Select((place, i) => new StoreClient(spec, i + 1, place, _values, _history, time))
            .ToList();
        (_clients, _listers, _judges) = (all[..places.Count], all[places.Count..^members.Count], all[^members.Count..]);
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
            problems = (await ReadAllAsync(Readers, cancellation)).ConvertAll(read => StoreTrial.Problem(read) ?? Misfit(read));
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

    /// <summary>Returns the answers of each member that has taken writes since a moment, up to its first open operation.</summary>
    public IEnumerable<IReadOnlyList<ProbeSample>> Settled(DateTimeOffset since)
    {
        var (from, members) = (since - _history.StartedAt, Writers(since).ToList());
        if (members.Count == 0)
        {
            var waited = _history.Now - from;
            var failed = _history.Since(from).Where(operation => operation.IsWrite && Failure(operation) is not null);
            var error = HttpQuestion.IsResponse(_lastError)
                ? $"{_lastError}, and no write is acknowledged"
                : $"no write is acknowledged: {_lastError}";
            return
            [
                [.. failed.Select(Sample), new ProbeSample(waited, waited, error)],
            ];
        }

        var (ended, open) = Since(from);
        var all = ended.Concat(open).Where(operation => operation.Client <= _clients.Count).OrderBy(operation => operation.Invoked);
        return members.ConvertAll(member =>
            all.Where(operation => operation.Node == member).TakeWhile(operation => !open.Contains(operation)).Select(Sample).ToList()
        );

        ProbeSample Sample(Operation operation) => new(operation.Invoked - from, operation.Completed - from, Failure(operation));
    }

    /// <param name="zero">The moment from which the times of the result count.</param>
    public List<Operation> Operations(DateTimeOffset zero) => Shifted(_history.Operations(), zero);

    /// <summary>Reads the store until the verdict on the writes so far is final, at most for <paramref name="limit"/>.</summary>
    /// <param name="zero">The moment from which the times of the result count.</param>
    /// <param name="say">Is told what the wait is for.</param>
    public async Task<Judgement> JudgeAsync(DateTimeOffset zero, TimeSpan limit, Action<string> say, CancellationToken cancellation)
    {
        var (start, suspicions) = (_history.Now, new Suspicions(say, limit, _time));

        while (true)
        {
            var waited = _history.Now - start;
            var judged = Judge(await ReadAllAsync(_judges, cancellation), start, zero);
            var isDone = judged.Certain.Finding.Verdict == Verdict.Violated || judged.Meanwhile is null;

            // A ready-made client writes to the store itself, so no queue can still hold what every member lacks.
            var isLost = Spec.IsDirect && judged.IsLostEverywhere && waited > SetModel.Replay;
            if (isDone || isLost || waited >= limit)
            {
                _isBehind = false;
                return isDone ? judged.Certain : judged;
            }

            suspicions.Report([(Spec.Name, () => $"{Spec.Name}: {judged.Certain.Finding.Summary}")]);
            _isBehind = waited > RereadInterval;
            await Task.Delay(_isBehind ? RereadInterval : Backoff, _time, cancellation);
        }
    }

    /// <summary>Returns the reads since a moment if all have failed, through every client and member. Otherwise it returns none.</summary>
    public List<Operation> FailedReads(DateTimeOffset since)
    {
        var reads = _history.Since(since - _history.StartedAt).Where(operation => !operation.IsWrite).ToList();
        return reads.Exists(read => read.Outcome == Outcome.Ok) ? [] : reads;
    }

    /// <summary>Judges what the clients have seen, without asking the store.</summary>
    public Judgement JudgeSeen(DateTimeOffset zero)
    {
        var lists = _history
            .Operations()
            .Where(operation => operation.Values is not null)
            .GroupBy(list => list.Node, (_, own) => own.Last())
            .ToList();
        return Judge(lists, lists.Select(list => list.Invoked).Append(_history.Now).Min(), zero).Certain;
    }

    public void Dispose()
    {
        _clients.ForEach(client => client.Dispose());
        _listers.ForEach(client => client.Dispose());
        _judges.ForEach(client => client.Dispose());
    }

    /// <summary>A working store refuses a taken lock or an outdated value, and a command cannot tell that from an error.</summary>
    private static string? Failure(Operation operation) =>
        operation switch
        {
            { IsUnsent: true } or { Kind: OperationKind.Add or OperationKind.Write or OperationKind.Read } => operation.Error,
            { Kind: OperationKind.Transfer or OperationKind.Acquire, Outcome: Outcome.Unknown } => operation.Error,
            _ => null,
        };

    private (List<Operation> Ended, List<Operation> Open) Since(TimeSpan moment)
    {
        var sent = _clients.Select(client => client.Sent).OfType<Operation>().Where(operation => operation.Invoked >= moment).ToList();
        var ended = _history.Since(moment).ToList();
        return (ended, sent.FindAll(one => !ended.Exists(other => other.Client == one.Client && other.Invoked == one.Invoked)));
    }

    /// <summary>The clients may still run, so a write that had not ended at <paramref name="cutoff"/> may or may not show.</summary>
    private Judgement Judge(List<Operation> final, TimeSpan cutoff, DateTimeOffset zero)
    {
        var now = _history.Now;
        var (ended, open) = Since(TimeSpan.Zero);
        var history = ended
            .Where(operation => operation.IsWrite || operation.Completed <= now)
            .Select(operation =>
                operation.IsWrite && operation.Completed > cutoff ? operation with { Outcome = Outcome.Unknown } : operation
            )
            .Concat(open)
            .OrderBy(operation => operation.Invoked);
        return Spec.Model.Judge(Spec.Name, Shifted(history, zero), Shifted(final, zero), _time);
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

    private async Task<List<Operation>> ReadAllAsync(IEnumerable<StoreClient> readers, CancellationToken cancellation)
    {
        var reads = new List<Operation>();
        foreach (var read in Spec.Model.Reads)
        {
            reads.AddRange(await Task.WhenAll(readers.Select(client => client.CallAsync(read, cancellation))));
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
            pause = dice.Between(TimeSpan.Zero, Spec.Every * 2) * (_isBehind ? Relief : 1);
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

    /// <summary>The loss of a value that a list has shown is certain sooner, because it can no longer wait in a queue.</summary>
    private async Task ListAsync(StoreClient client, CancellationToken stop)
    {
        var least = Spec.Every * WritesPerList < RereadInterval ? Spec.Every * WritesPerList : RereadInterval;
        try
        {
            while (true)
            {
                var list = await client.CallAsync(Spec.Model.Reads[0], stop);
                var pause = PausePerValue * (list.Values?.Count ?? 0);
                await Task.Delay(pause > least ? pause : least, _time, stop);
            }
        }
        catch (Exception e) when ((e is IOException || ClusterAccess.IsNoAnswer(e)) && stop.IsCancellationRequested)
        {
            // The final lists replace one that is still open.
        }
    }
}
