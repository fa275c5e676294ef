using System.Net;
using DotNext.Net;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// A cluster member as seen by the Raft core, reached through the cluster's own transport. Splits appends, limits the
/// time of each call (docs/architecture/store.md, H6 and H7) and records what the member has on disk (H2). The core
/// sends a member one append at a time.
/// </summary>
internal sealed partial class RaftPeer(string nodeId, RaftPeer.Shared shared) : IRaftClusterMember, IDisposable
{
    /// <summary>Long enough to connect to a manager at <see cref="RaftLimits.Farthest"/>.</summary>
    private static readonly TimeSpan MeasureTimeout = TimeSpan.FromSeconds(3);

    /// <summary>One measurement that times out, and the pauses before and after it.</summary>
    private static readonly TimeSpan MaxSilence = MeasureTimeout + (2 * RaftConsensus.MeasureEvery);

    private IRaftClusterMember.ReplicationState _state;

    // Never disposed: it has no timer, and the core still makes the calls that it has queued for a removed member.
    private CancellationTokenSource _pending = new();
    private volatile ClusterMemberStatus _status;

    /// <summary>When the member last had all committed entries, or else when this node began to lead it.</summary>
    private long _currentAt = shared.Time.GetTimestamp();
    private readonly RoundTrips _roundTrips = shared.Limits.MeasurementsOf(nodeId);
    private volatile bool _skipNextAppend;
    private int _measuring;
    private long _measuredAt;
    private long _syncTicks;

    /// <summary>Dependencies shared by all peers of a node.</summary>
    internal sealed record Shared(
        RaftLimits Limits,
        IPeerTransport Transport,
        TimeProvider Time,
        MatchTable Matches,
        Func<long, SealedReader?> OpenSnapshot,
        Func<RaftPeer, bool> IsLeader,
        Ballot Ballot,
        Func<bool> Abstains,
        Action Replicate
    )
    {
        /// <summary>The current timeouts.</summary>
        internal RaftOptions Options => Limits.Current;
    }

    public event Action<ClusterMemberStatusChangedEventArgs> MemberStatusChanged
    {
        add { }
        remove { }
    }

    public EndPoint EndPoint { get; } = NodeEndPoint.Of(nodeId);

    public ClusterMemberId Id { get; } = NodeEndPoint.MemberIdOf(nodeId);

    public bool IsRemote { get; } = nodeId != shared.Options.NodeId;

    public bool IsLeader => shared.IsLeader(this);

    public ClusterMemberStatus Status => IsRemote ? _status : ClusterMemberStatus.Available;

    /// <summary>Whether the member responds and follows the log, so that a quorum can count on it.</summary>
    internal bool IsReachable =>
        !IsRemote
        || (
            _status == ClusterMemberStatus.Available
            && shared.Time.GetElapsedTime(Volatile.Read(ref _currentAt)) < 2 * shared.Options.UpperElectionTimeout
        );

    /// <summary>Median measured round trip, or zero before the first reply.</summary>
    internal TimeSpan RoundTrip => _roundTrips.Distance;

    /// <summary>How long the member's disk takes to sync, or zero while it does not say.</summary>
    internal TimeSpan SyncTime => new(Volatile.Read(ref _syncTicks));

    ref IRaftClusterMember.ReplicationState IRaftClusterMember.State => ref _state;

    internal string NodeId => nodeId;

    internal long NextIndex => _state.NextIndex;

    /// <summary>Unlike <see cref="IsReachable"/>, a follower knows this too, because all members measure each other.</summary>
    internal bool Responds =>
        !IsRemote || (Volatile.Read(ref _measuredAt) is var at and not 0 && shared.Time.GetElapsedTime(at) < MaxSilence);

    public ValueTask<IReadOnlyDictionary<string, string>> GetMetadataAsync(bool refresh, CancellationToken token) =>
        new(System.Collections.Frozen.FrozenDictionary<string, string>.Empty);

    public async Task<Result<bool>> VoteAsync(long term, long lastLogIndex, long lastLogTerm, CancellationToken token)
    {
        var round = shared.Ballot.Join(RaftKind.Vote, term, nodeId);
        if (!IsRemote)
        {
            await shared.Ballot.CountAsync(round, nodeId, isGranted: true);
            return new Result<bool> { Term = term, Value = true };
        }

        Volatile.Write(ref _currentAt, shared.Time.GetTimestamp());
        var result = ReadVote(await AskForVoteAsync(round, lastLogIndex, lastLogTerm, token));
        await shared.Ballot.CountAsync(round, nodeId, result.Value);
        return result;
    }

    public async Task<Result<PreVoteResult>> PreVoteAsync(long term, long lastLogIndex, long lastLogTerm, CancellationToken token)
    {
        var round = shared.Ballot.Join(RaftKind.PreVote, term, nodeId);
        var result = new Result<PreVoteResult> { Term = term, Value = PreVoteResult.Accepted };
        if (IsRemote)
        {
            result = ReadPreVote(await AskForVoteAsync(round, lastLogIndex, lastLogTerm, token));
        }
        else if (shared.Abstains())
        {
            result = result with { Value = PreVoteResult.RejectedByLeader };
        }

        await shared.Ballot.CountAsync(round, nodeId, result.Value == PreVoteResult.Accepted);
        return result;
    }

    public Task<long?> SynchronizeAsync(long commitIndex, CancellationToken token) =>
        throw new NotSupportedException("use RaftConsensus.ReadBarrierAsync for reads (docs/architecture/store.md, H3)");

    public async Task<bool> ResignAsync(CancellationToken token) =>
        (await CallAsync(new WireWriter().Byte((byte)RaftKind.Resign).Written, shared.Options.RequestTimeout, token)).Span is [1, ..];

    /// <summary>
    /// Measures the round trip with a pre-vote for term 0. Managers of every version answer it from memory, and it has
    /// no side effects.
    /// </summary>
    internal async Task MeasureAsync(CancellationToken cancellation)
    {
        if (Interlocked.Exchange(ref _measuring, 1) == 1)
        {
            return;
        }

        using var timer = new CancellationTokenSource(MeasureTimeout, shared.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            var request = new WireWriter().Byte((byte)RaftKind.PreVote).Number(0).Number(0).Number(0).Written;
            var sent = shared.Time.GetTimestamp();
            var answer = await shared.Transport.CallAsync(nodeId, request, linked.Token);
            _roundTrips.Add(shared.Time.GetElapsedTime(sent));
            Volatile.Write(ref _measuredAt, shared.Time.GetTimestamp());
            Volatile.Write(ref _syncTicks, ReadSyncTicks(answer));
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // Keep the round trips of an unreachable member, but discard its sync time.
            Volatile.Write(ref _syncTicks, 0);
        }
        finally
        {
            Volatile.Write(ref _measuring, 0);
        }
    }

    public ValueTask CancelPendingRequestsAsync()
    {
        Interlocked.Exchange(ref _pending, new CancellationTokenSource()).Cancel();
        return ValueTask.CompletedTask;
    }

    public void Dispose() => _pending.Cancel();

    internal static ReadOnlyMemory<byte> ToMessage(Result<ReplicationStatus> result) =>
        new WireWriter().Number(result.Term).Byte((byte)result.Value.Result).Number(result.Value.LastIndex).Written;

    internal static ReadOnlyMemory<byte> ToMessage(long term, byte value) => new WireWriter().Number(term).Byte(value).Written;

    private static Result<bool> ReadVote(ReadOnlyMemory<byte> answer)
    {
        var reader = new WireReader(answer);
        return new Result<bool> { Term = reader.Number(), Value = reader.Byte() != 0 };
    }

    private static Result<PreVoteResult> ReadPreVote(ReadOnlyMemory<byte> answer)
    {
        var reader = new WireReader(answer);
        return new Result<PreVoteResult> { Term = reader.Number(), Value = (PreVoteResult)reader.Byte() };
    }

    /// <summary>Reads what follows the term and the result of a pre-vote.</summary>
    private static long ReadSyncTicks(ReadOnlyMemory<byte> answer)
    {
        var reader = new WireReader(answer[(sizeof(long) + 1)..]);
        return reader.Number();
    }

    /// <summary>Counts the member as silent if it does not answer.</summary>
    private async Task<ReadOnlyMemory<byte>> AskForVoteAsync(Ballot.Round round, long lastIndex, long lastTerm, CancellationToken token)
    {
        var request = new WireWriter().Byte((byte)round.Kind).Number(round.Begun.Term).Number(lastIndex).Number(lastTerm).Written;
        try
        {
            return await CallAsync(request, shared.Options.VoteTimeout, token, round.Decision.Token);
        }
        catch (MemberUnavailableException)
        {
            await shared.Ballot.CountAsync(round, nodeId, isGranted: null);
            throw;
        }
    }

    /// <param name="decided">Cancelled when the reply no longer matters because other members have decided.</param>
    private async Task<ReadOnlyMemory<byte>> CallAsync(
        ReadOnlyMemory<byte> request,
        TimeSpan timeout,
        CancellationToken token,
        CancellationToken decided = default
    )
    {
        using var timer = new CancellationTokenSource(timeout, shared.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource([token, timer.Token, _pending.Token, decided]);
        try
        {
            var answer = await shared.Transport.CallAsync(nodeId, request, linked.Token);
            _status = ClusterMemberStatus.Available;
            _skipNextAppend = false;
            return answer;
        }
        catch (Exception e) when (!token.IsCancellationRequested && e is IOException or OperationCanceledException)
        {
            if (decided.IsCancellationRequested)
            {
                _skipNextAppend = true;
            }
            else
            {
                _status = ClusterMemberStatus.Unavailable;
                NeededAfter = long.MaxValue;
            }

            throw new MemberUnavailableException(this, $"manager {nodeId} did not respond", e);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The core recognizes a cancellation by its own token, and logs any other as an unexpected error.
            throw new OperationCanceledException(e.Message, e, token);
        }
    }
}
