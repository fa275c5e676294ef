using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Swarm.Model;
using Swarm.Store.Consensus;

namespace Swarm.Store.Replication;

/// <summary>
/// The object store of one manager. Reads its own replica and commits through the leader. <see cref="HandleAsync"/>
/// must receive every message from other managers; it dispatches those of the consensus. Thread-safe.
/// </summary>
public sealed class ReplicatedStore : IObjectStore, IPeerHandler, IAsyncDisposable
{
    /// <summary>
    /// Maximum wait for a leader of a commit, and of a read while a majority responds. A failover takes less than a second on idle
    /// machines. Extended for distant managers (<see cref="IConsensus.WithElection"/>).
    /// </summary>
    public static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Maximum wait of a read for a majority of the managers. It is short, because without a quorum every request takes this long to
    /// fail. Extended for distant managers.
    /// </summary>
    public static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(1.7);

    /// <summary>Maximum wait of a follower for the leader's reply.</summary>
    public static readonly TimeSpan ForwardTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Maximum wait of a follower until its own replica has applied the commit, too.</summary>
    public static readonly TimeSpan ReplicaTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Interval between attempts if no leadership change is seen.</summary>
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    private readonly StoreState _state;
    private readonly IPeerTransport _transport;
    private readonly IConsensus _consensus;
    private readonly TimeProvider _time;
    private readonly Batcher _batcher;
    private readonly Forwarder _forwarder;
    private readonly Lock _watchersLock = new();
    private readonly HashSet<Channel<Leadership>> _watchers = [];

    /// <param name="createConsensus">Creates the consensus for the given state. The store owns and disposes it.</param>
    public ReplicatedStore(string nodeId, Func<IReplicatedState, IConsensus> createConsensus, IPeerTransport transport, TimeProvider time)
    {
        _state = new StoreState(nodeId, time.GetUtcNow().Ticks, time);
        _transport = transport;
        _consensus = createConsensus(_state);
        _time = time;
        _batcher = new Batcher(_consensus, _state, time);
        _forwarder = new Forwarder(_consensus, transport, time);
        Comparison = new StateComparison(_state, _consensus, transport, time);
        Timekeeper = new Timekeeper(this, time);
        _consensus.LeadershipChanged += OnLeadershipChanged;
    }

    public StoreView View => _state.Tables.View;

    public Leadership Leadership => _consensus.Leadership;

    /// <summary>The consensus. Changes of the membership need the leader.</summary>
    public IConsensus Consensus => _consensus;

    public StateComparison Comparison { get; }

    public Timekeeper Timekeeper { get; }

    public string? Fault => _consensus.Fault;

    /// <summary>Time from proposal to outcome of each log entry that this manager has proposed as the leader.</summary>
    public DurationHistogram CommitLatency => _batcher.Latency;

    /// <summary>Recovers from disk and joins the cluster.</summary>
    public Task StartAsync(CancellationToken cancellation) => _consensus.StartAsync(cancellation);

    public async ValueTask<StoreView> ReadAsync(CancellationToken cancellation)
    {
        var started = _time.GetTimestamp();
        while (!await TryCatchUpAsync(cancellation))
        {
            var isElectionPossible = Fault is null && _consensus.HearsMajority;
            var isOver = cancellation.IsCancellationRequested || _time.GetElapsedTime(started) >= _consensus.WithElection(LeaderTimeout);
            if (!isElectionPossible || isOver)
            {
                throw new NoLeaderException(Fault);
            }
        }

        return View;
    }

    public async Task<CommitResult> CommitAsync(StoreTransaction transaction, CancellationToken cancellation)
    {
        using var own = _state.Own.Begin();
        var owner = new TransactionOwner { NodeId = _consensus.NodeId, Number = own.Number };
        var changes = new LogTransaction { Changes = [.. transaction.Changes] };
        if (changes.IsTooLarge())
        {
            return new CommitResult(CommitStatus.TooLarge, 0, null);
        }

        var started = _time.GetTimestamp();
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            var leadership = Leadership;
            if (transaction.Term is { } term && term != leadership.Term)
            {
                return new CommitResult(CommitStatus.NoLeader, 0, null);
            }

            var result =
                leadership.IsLeader ? await _batcher.CommitAsync(changes, owner, leadership.Term, cancellation)
                : leadership.LeaderId is not null ? await _forwarder.CommitAsync(changes, owner, leadership.Term, cancellation)
                : null;
            if (result is { Status: CommitStatus.Unknown })
            {
                result = await FindOutcomeAsync(own, leadership, cancellation);
            }

            if (result is { } known)
            {
                return known;
            }

            // A null result means that nothing was appended. Only then is a retry safe.
            if (_time.GetElapsedTime(started) >= _consensus.WithElection(LeaderTimeout))
            {
                return new CommitResult(CommitStatus.NoLeader, 0, null);
            }

            await PauseAsync(cancellation);
        }
    }

    public async Task<IReadOnlyList<ConsensusMember>> MembersAsync(CancellationToken cancellation)
    {
        if (Leadership is not { IsLeader: false, LeaderId: { } leader } || leader == _consensus.NodeId)
        {
            return _consensus.Members;
        }

        var answer = await AskAsync(leader, cancellation);
        return answer?.Members.Select(member => member.ToMember()).ToList() ?? _consensus.Members;
    }

    internal async Task<MembersAnswer?> AskAsync(string leader, CancellationToken cancellation)
    {
        using var timer = new CancellationTokenSource(_consensus.WithElection(ReadTimeout), _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            var answer = await _transport.CallAsync(leader, new[] { MembersAnswer.Kind }, linked.Token);
            return Codec.Deserialize<MembersAnswer>(answer);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // The leader is unreachable.
            return null;
        }
    }

    public StoreWatch Watch() => _state.Tables.Watch();

    public async IAsyncEnumerable<Leadership> WatchLeadershipAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var changes = Channel.CreateBounded<Leadership>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
        lock (_watchersLock)
        {
            _watchers.Add(changes);
            changes.Writer.TryWrite(Leadership);
        }

        try
        {
            await foreach (var leadership in changes.Reader.ReadAllAsync(cancellation))
            {
                yield return leadership;
            }
        }
        finally
        {
            lock (_watchersLock)
            {
                _watchers.Remove(changes);
            }
        }
    }

    public async Task<ReadOnlyMemory<byte>> HandleAsync(string callerNodeId, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        if (request.IsEmpty)
        {
            throw new InvalidDataException($"manager {callerNodeId} sent an empty message");
        }

        if (request.Span[0] < IConsensus.FirstStoreKind)
        {
            return await _consensus.HandleAsync(callerNodeId, request, cancellation);
        }

        if (request.Span[0] == MembersAnswer.Kind)
        {
            return Codec.Serialize(MembersAnswer.Of(_consensus.Members) with { Time = View.Now });
        }

        if (request.Span[0] == StateComparison.Kind)
        {
            return Comparison.Answer();
        }

        if (request.Span[0] != Forwarder.CommitKind)
        {
            throw new InvalidDataException($"unknown store message kind {request.Span[0]}");
        }

        var forwarded = Codec.Deserialize<ForwardRequest>(request[1..]);
        var transactions = forwarded.Transactions();
        var leadership = Leadership;
        var results =
            leadership.IsLeader && forwarded.Term == leadership.Term
                ? await Task.WhenAll(
                    transactions.Select(
                        (transaction, i) => _batcher.CommitAsync(transaction, forwarded.Owners[i], leadership.Term, cancellation)
                    )
                )
                : new CommitResult?[transactions.Length];

        return Codec.Serialize(
            ForwardAnswer.Of(results[0]) with
            {
                More = [.. results.Skip(1).Select(ForwardAnswer.Of)],
                Term = leadership.IsLeader ? leadership.Term : 0,
            }
        );
    }

    public async ValueTask DisposeAsync()
    {
        _consensus.LeadershipChanged -= OnLeadershipChanged;
        await _consensus.DisposeAsync();
        await _forwarder.DisposeAsync();
        await _batcher.DisposeAsync();
        lock (_watchersLock)
        {
            foreach (var watcher in _watchers)
            {
                watcher.Writer.TryComplete();
            }
        }
    }

    /// <summary>Waits until this replica has all that a leader has committed. Returns false after <see cref="ReadTimeout"/>.</summary>
    private async ValueTask<bool> TryCatchUpAsync(CancellationToken cancellation)
    {
        using var timer = new CancellationTokenSource(_consensus.WithElection(ReadTimeout), _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        while (true)
        {
            try
            {
                await _consensus.ReadBarrierAsync(linked.Token);
                await Timekeeper.FollowAsync(linked.Token);
                return true;
            }
            catch (NoLeaderException) when (!linked.IsCancellationRequested)
            {
                await PauseAsync(linked.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception e) when (e is NoLeaderException || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
            {
                return false;
            }
        }
    }

    /// <summary>
    /// Determines the outcome of a transaction whose reply was lost. The log of a leader of a later term contains every
    /// entry of the earlier term that will ever commit. Once this replica has applied all of them, a transaction that
    /// it has not seen can no longer commit. In that case, the method returns <c>null</c>. Only the owner in the log
    /// identifies a transaction, because another client may have written the same content.
    /// </summary>
    private async Task<CommitResult?> FindOutcomeAsync(OwnTransactions.Pending own, Leadership leadership, CancellationToken cancellation)
    {
        using var timer = new CancellationTokenSource(_consensus.WithElection(LeaderTimeout), _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        while (true)
        {
            try
            {
                var later = await _consensus.ReadBarrierAsync(linked.Token) > leadership.Term;
                if (own.Outcome.IsCompletedSuccessfully)
                {
                    return await own.Outcome;
                }

                if (later)
                {
                    return own.MayBeMissed ? new CommitResult(CommitStatus.Unknown, 0, null) : null;
                }
            }
            catch (Exception e) when (e is NoLeaderException or OperationCanceledException && !cancellation.IsCancellationRequested)
            {
                if (timer.IsCancellationRequested)
                {
                    return own.Outcome.IsCompletedSuccessfully ? await own.Outcome : new CommitResult(CommitStatus.Unknown, 0, null);
                }
            }

            // The leader has not changed, or there is none yet.
            await PauseAsync(linked.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    private async Task PauseAsync(CancellationToken cancellation) => await Task.Delay(RetryPause, _time, cancellation);

    private void OnLeadershipChanged(Leadership leadership)
    {
        if (leadership.LeaderId is { } leader)
        {
            _forwarder.OnLeaderChanged(leader);
        }

        if (leadership.IsLeader)
        {
            Timekeeper.BeginTerm();
        }

        lock (_watchersLock)
        {
            foreach (var watcher in _watchers)
            {
                watcher.Writer.TryWrite(leadership);
            }
        }
    }
}
