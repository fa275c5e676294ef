using System.Diagnostics.CodeAnalysis;
using System.Net;
using DotNext.IO.Log;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using Microsoft.Extensions.Logging;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// DotNext's Raft core using <see cref="RaftPeer"/> for its members. Never sets FailureDetectorFactory
/// (docs/architecture/store.md, H8).
/// </summary>
internal sealed class GuardedCluster : RaftCluster<RaftPeer>
{
    /// <summary>Maximum number of rounds for bringing a new member up to date before it may vote.</summary>
    private const int CatchUpRounds = 200;
    private readonly MemberStorage _storage;
    private readonly Func<string, RaftPeer> _createPeer;

    [SetsRequiredMembers]
    internal GuardedCluster(RaftOptions options, CoreLog log, MemberStorage storage, Func<string, RaftPeer> createPeer, ILogger logger)
        : base(new Configuration(options))
    {
        AuditTrail = log;
        log.ConfigurationStorage = storage;
        _storage = storage;
        _createPeer = createPeer;
        Logger = logger;
    }

    protected override ILogger Logger { get; }

    /// <summary>The last committed members, which the running core follows a moment later.</summary>
    internal MemberSet Committed => _storage.Members;

    internal void StartFollower() => StartFollowing();

    internal async ValueTask ApplyMembersAsync(MemberSet members, CancellationToken cancellation)
    {
        await using var scope = await ChangeConfigurationAsync(cancellation);
        var present = scope.Members.Values.ToDictionary(peer => peer.NodeId, StringComparer.Ordinal);
        foreach (var gone in present.Values.Where(peer => !members.NodeIds.Contains(peer.NodeId)))
        {
            scope.MarkAsRemoved(gone);
        }

        foreach (var nodeId in members.NodeIds.Where(id => !present.ContainsKey(id)))
        {
            scope.MarkAsAdded(_createPeer(nodeId));
        }
    }

    /// <summary>
    /// Lets this node vote for an unknown candidate as long as it knows no membership that includes itself. Its first
    /// membership is in the log, which arrives with the next leader, and that leader may need this node's vote. DotNext
    /// rejects unknown candidates; Raft does not.
    /// </summary>
    internal async ValueTask AdmitCandidateAsync(string candidate, CancellationToken cancellation)
    {
        if (IsUnknown(Members, candidate))
        {
            await using var scope = await ChangeConfigurationAsync(cancellation);
            if (IsUnknown(scope.Members.Values, candidate))
            {
                scope.MarkAsAdded(_createPeer(candidate));
            }
        }

        static bool IsUnknown(IEnumerable<RaftPeer> members, string candidate) =>
            members.All(peer => peer.IsRemote && peer.NodeId != candidate);
    }

    /// <summary>
    /// Applies new timeouts. A running follower timer keeps its old timeout, so the follower is restarted. This works
    /// only for members: the core would leave any other node in standby.
    /// </summary>
    /// <returns>False if a timer may still have the old timeout, as during an election. Call it again then.</returns>
    internal async ValueTask<bool> ApplyLimitsAsync(RaftOptions limits)
    {
        CoreTimeouts<RaftPeer>.Set(this, limits);
        if (Leader is { IsRemote: true } && Members.Any(peer => !peer.IsRemote) && await EnableStandbyModeAsync(CancellationToken.None))
        {
            await RevertToNormalModeAsync(CancellationToken.None);
            return true;
        }

        return Leader is { IsRemote: false };
    }

    /// <summary>Creates a peer for a node that is not a member yet. The caller disposes it.</summary>
    internal RaftPeer CreatePeer(string nodeId) => _createPeer(nodeId);

    internal Task<bool> AddAsync(RaftPeer peer, CancellationToken cancellation) =>
        AddMemberAsync(peer, CatchUpRounds, _storage, static member => member.EndPoint, cancellation);

    internal Task<bool> RemoveAsync(string nodeId, CancellationToken cancellation) =>
        RemoveMemberAsync<EndPoint>(NodeEndPoint.MemberIdOf(nodeId), _storage, static member => member.EndPoint, cancellation);

    internal ValueTask<bool> StepDownAsync(CancellationToken cancellation) => ResignAsync(cancellation);

    internal ValueTask<Result<ReplicationStatus>> OnAppendAsync(string sender, AppendRequest request) =>
        AppendEntriesAsync(
            NodeEndPoint.MemberIdOf(sender),
            request.Term,
            new LogEntryProducer<CoreEntry>(request.Entries),
            request.PreviousIndex,
            request.PreviousTerm,
            request.CommitIndex,
            0,
            CancellationToken.None
        );

    internal ValueTask<Result<bool>> OnVoteAsync(string sender, long term, long lastIndex, long lastTerm, CancellationToken cancellation) =>
        VoteAsync(NodeEndPoint.MemberIdOf(sender), term, lastIndex, lastTerm, 0, cancellation);

    internal ValueTask<Result<PreVoteResult>> OnPreVoteAsync(
        string sender,
        long term,
        long lastIndex,
        long lastTerm,
        CancellationToken cancellation
    ) => PreVoteAsync(NodeEndPoint.MemberIdOf(sender), term + 1, lastIndex, lastTerm, 0, cancellation);

    internal async ValueTask<Result<HeartbeatResult>> OnSnapshotAsync(string sender, SnapshotChunk last, IRaftLogEntry snapshot)
    {
        // Install the membership first: its log entry is covered by the snapshot and will not be received again.
        await InstallConfigurationAsync(last.Term, MemberSet.Parse(last.Members.Span), last.MembersIndex, CancellationToken.None);
        return await InstallSnapshotAsync(NodeEndPoint.MemberIdOf(sender), last.Term, snapshot, last.Index, 0, CancellationToken.None);
    }

    private sealed class Configuration(RaftOptions options) : IClusterMemberConfiguration
    {
        public double HeartbeatThreshold => options.HeartbeatShare;

        public ElectionTimeout ElectionTimeout =>
            new()
            {
                LowerValue = (int)options.LowerElectionTimeout.TotalMilliseconds,
                UpperValue = (int)options.UpperElectionTimeout.TotalMilliseconds,
            };

        public bool Standby => false;

        // Leases rely on synchronized clocks; reads ask a majority instead.
        public bool IsLeaderLeaseEnabled => false;
    }
}
