using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// Raft implemented by DotNext.Net.Cluster, with the guards described in docs/architecture/store.md and our own log.
/// The core, the log and the other components synchronize themselves.
/// </summary>
public sealed partial class RaftConsensus : IConsensus
{
    /// <summary>
    /// Maximum entry size in bytes. With framing, a message stays below gRPC's default limit of 4 MiB.
    /// </summary>
    private const int LargestEntry = 2 << 20;

    private readonly RaftOptions _options;
    private readonly RaftLimits _limits;
    private readonly IPeerTransport _transport;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly RaftFiles _files;
    private readonly DiskHealth _health;
    private readonly RaftStateMachine _machine;
    private readonly RaftLog _log;
    private readonly GuardedCluster _cluster;
    private readonly LeadershipTracker _tracker;
    private readonly MembershipChanges _changes;
    private readonly SnapshotDownload _download;
    private readonly SemaphoreSlim _snapshotGate = new(1, 1);

    // Never disposed: it has no timer, and requests may outlive the manager's role.
    private readonly CancellationTokenSource _lifetime = new();
    private readonly WakeUp _announcements = new();
    private readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<string> _diverged = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _resigned = long.MinValue;
    private Task _loops = Task.CompletedTask;

    /// <summary>
    /// Opens the data directory, verifies the log and restores the newest snapshot. <see cref="StartAsync"/> joins the
    /// cluster.
    /// </summary>
    /// <exception cref="UntrustedLogException">The files are damaged, incomplete, or encrypted under an unknown key.</exception>
    /// <exception cref="ArgumentException">There is no data key.</exception>
    public RaftConsensus(RaftOptions options, IReplicatedState state, IPeerTransport transport, TimeProvider time, ILoggerFactory loggers)
        : this(options, state, transport, time, loggers, LinuxDisk.Instance) { }

    internal RaftConsensus(
        RaftOptions options,
        IReplicatedState state,
        IPeerTransport transport,
        TimeProvider time,
        ILoggerFactory loggers,
        IRaftDisk disk
    )
    {
        _options = options;
        _limits = new RaftLimits(options);
        _transport = transport;
        _time = time;
        _logger = loggers.CreateLogger<RaftConsensus>();
        _health = new DiskHealth(time, _logger);
        Elections = new ElectionLog(options.NodeId, time, _logger);
        var matches = new MatchTable();
        _files = RaftFiles.Open(options, disk);
        try
        {
            _files.VerifyMembers();
            _machine = new RaftStateMachine(state, disk, _files.Keys, _files.SnapshotDirectory, options, _logger);
            _log = new RaftLog(_files, _machine, options.NodeId, matches, Voters, _health)
            {
                Syncs = new SyncTimes(time),
                NeededAfter = NeededAfter,
            };
        }
        catch (Exception e)
        {
            _files.Dispose();
            if (e is InvalidDataException or EndOfStreamException)
            {
                throw new UntrustedLogException(options.Directory, e.Message, e);
            }

            throw;
        }

        var shared = new RaftPeer.Shared(
            _limits,
            transport,
            time,
            matches,
            _machine.Open,
            IsLeader,
            new Ballot(() => _cluster!.Members.Count, Elections),
            Abstains,
            _announcements.Set
        );
        _cluster = new GuardedCluster(
            options,
            CoreLog.Create(_log, _machine),
            _files.Members,
            nodeId => new RaftPeer(nodeId, shared),
            new CoreLogger(_logger, time)
        );
        _tracker = new LeadershipTracker(options.NodeId, _cluster, _log, _logger);
        _changes = new MembershipChanges(_cluster, _log.Members, options.NodeId, _tracker, LeadBarrierAsync, _announcements.Set, _logger);
        _tracker.Changed += leadership => LeadershipChanged?.Invoke(leadership);
        _download = new SnapshotDownload(disk, _files.Keys, _files.SnapshotDirectory);
    }

    public event Action<Leadership>? LeadershipChanged;

    /// <summary>
    /// Completes when the disk's contents are unknown (a failed sync) or a committed entry cannot be applied. The other
    /// managers continue without this node; the process should log the error and exit, and the next start checks the
    /// disk.
    /// </summary>
    public Task<Exception> Failed => _failed.Task;

    /// <summary>
    /// Completes with the proof when a leader contradicts an entry that is committed here. This node then neither answers other
    /// managers nor stands for election, and its owner must stop using it.
    /// </summary>
    public Task<string> Diverged => _diverged.Task;

    /// <summary>
    /// Since when and why the log cannot be written, such as a full disk. The node does not lead during that time.
    /// <c>null</c> while the log is writable.
    /// </summary>
    public DiskFailure? DiskFailure => _health.Failure;

    public string? Fault => _health.Failure is { } failure ? DiskFull.Text(failure.Why) : null;

    public string? SnapshotFault => _machine.Failure is { } failure ? DiskFull.Text(failure) : null;

    public string NodeId => _options.NodeId;

    internal RaftLog Log => _log;

    internal ElectionLog Elections { get; }

    internal long LastIndex => _log.LastIndex;

    /// <summary>The term and index of the last entry. If a leader is just replacing that entry, the term is this leader's.</summary>
    public (long Term, long Index) LastEntry
    {
        get
        {
            var index = _log.LastIndex;
            return (index == 0 ? 0 : _log.FindTerm(index) ?? _log.Term, index);
        }
    }

    public Leadership Leadership => _tracker.Current;

    public int MaxEntrySize => LargestEntry;

    /// <summary>The committed membership. A node that is missing here may delete its log.</summary>
    public IReadOnlyList<ConsensusMember> Members =>
        [.. _files.Members.Members.NodeIds.Select(id => new ConsensusMember(id, true, _tracker.Current.IsLeader ? IsReachable(id) : null))];

    public async Task StartAsync(CancellationToken cancellation)
    {
        if (_options.Bootstrap == RaftBootstrap.Found && _files.IsNew)
        {
            _files.Members.Found(NodeId);
        }

        if (_options.Bootstrap == RaftBootstrap.Recover)
        {
            Recover();
        }

        await _cluster.ApplyMembersAsync(_log.Members.Current, cancellation);
        _log.Members.Changed += _changes.Refresh;
        _files.Members.ConfigurationChanged += (_, _) =>
        {
            _changes.Refresh();
            return ValueTask.CompletedTask;
        };
        _cluster.LeaderChanged += (_, _) =>
        {
            _tracker.Refresh();
            _announcements.Set();
        };
        var alone = IsOnlyVoter;
        if (alone)
        {
            // DotNext lets a single member lead in its old term without an election, but another node may have led in
            // that term.
            _log.Vote(_log.Term + 1, MemberBytes.Of(NodeId));
            Elections.HearFrom(NodeId);
        }

        await _cluster.StartAsync(cancellation);
        _loops = Task.WhenAll(
            RunAsync(_changes.RunAsync),
            RunAsync(_tracker.RunAsync),
            RunAsync(AnnounceAsync),
            RunAsync(WatchDiskAsync),
            RunAsync(MeasureAsync),
            RunAsync(token => _log.Syncs.ProbeAsync(_files.Disk, Path.Combine(_options.Directory, "probe.tmp"), token)),
            ReportBrokenDiskAsync(),
            alone ? RunAsync(LeadAloneAsync) : Task.CompletedTask
        );
        _cluster.StartFollower();
        _tracker.Refresh();
        LogStarted(NodeId, _log.Term, _log.CommittedIndex, _cluster.Members.Count);
    }

    public async Task<ProposeResult> ProposeAsync(ReadOnlyMemory<byte> entry, long term, CancellationToken cancellation)
    {
        if (entry.Length > MaxEntrySize)
        {
            return new ProposeResult(ProposeStatus.TooLarge, 0);
        }

        if (_tracker.Current is not { IsLeader: true } leadership || leadership.Term != term)
        {
            return new ProposeResult(ProposeStatus.NotLeader, 0);
        }

        // H4: the log accepts the entry under this term only while this leadership lasts.
        var proposal = new Proposal(term);
        try
        {
            var appended = new BinaryLogEntry
            {
                Content = entry,
                Term = proposal.Term,
                Context = proposal,
            };
            var commitsAlone = IsAloneAndCurrent && _log.Syncs.IsFast;
            await (commitsAlone ? _log.CommitAloneAsync(entry, proposal, cancellation) : _cluster.ReplicateAsync(appended, cancellation));
        }
        catch (Exception e) when (e is NotLeaderException or OperationCanceledException or ObjectDisposedException or IOException)
        {
            // IOException: the disk is full and nothing was appended, or it is broken and the outcome is unknown.
            LogProposalInterrupted(proposal.Index, proposal.Term);
        }

        return proposal.Applied ? new ProposeResult(ProposeStatus.Committed, proposal.Index)
            : proposal.Index == 0 ? new ProposeResult(ProposeStatus.NotLeader, 0)
            : await FindOutcomeAsync(proposal);
    }

    public void LearnCommit(long index, long term) => _log.Learn(index, term);

    public ValueTask WaitForApplyAsync(long index, CancellationToken cancellation) => _log.WaitForApplyAsync(index, cancellation);

    public Task<bool> AddMemberAsync(string nodeId, CancellationToken cancellation) => _changes.AddAsync(nodeId, cancellation);

    public Task<bool> RemoveMemberAsync(string nodeId, CancellationToken cancellation) => _changes.RemoveAsync(nodeId, cancellation);

    public async Task TransferLeadershipAsync(CancellationToken cancellation) => await ResignAsync(cancellation);

    public async ValueTask DisposeAsync()
    {
        await _lifetime.CancelAsync();
        await _loops.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _tracker.End();
        await _snapshotGate.WaitAsync();
        await _cluster.DisposeAsync();
        await _log.DisposeAsync();
        await _machine.DisposeAsync();
        _download.Dispose();
        _files.Dispose();
    }

    /// <summary>
    /// Recovers from a lost quorum. One durable write makes this node the only member as of the end of its log,
    /// overriding every membership in the log. The node then starts like any single member: in a new term, and its own
    /// majority commits the remaining entries. After a crash, the recovery has happened completely or not at all.
    /// </summary>
    /// <exception cref="InvalidOperationException">There is no log to recover from.</exception>
    private void Recover()
    {
        if (_files.IsNew || (_log.LastIndex == 0 && !Voters().Contains(NodeId)))
        {
            throw new InvalidOperationException($"cannot recover the swarm: no Raft log in {_options.Directory}");
        }

        _files.Members.Recover(NodeId, _log.LastIndex);
        LogRecovered(NodeId, _log.LastIndex);
    }

    private IReadOnlyList<string> Voters() => _log.Members.Current.NodeIds;

    private bool IsOnlyVoter => Voters() is [var only] && only == NodeId;

    private bool IsAloneAndCurrent => _log.AppliedIndex == _log.LastIndex && IsOnlyVoter;

    private bool IsReachable(string nodeId) => _cluster.Members.Any(peer => peer.NodeId == nodeId && peer.IsReachable);

    private long NeededAfter() => Others.Where(_ => _tracker.Current.IsLeader).Select(peer => peer.NeededAfter).Append(long.MaxValue).Min();

    private bool IsLeader(RaftPeer peer) => ReferenceEquals(_cluster.Leader, peer);

    /// <summary>
    /// Steps down and abstains from the next elections. DotNext neither names a successor nor draws a new election
    /// timeout, so without the abstention a leader whose timeout lies between those of two others would win the
    /// election every time.
    /// </summary>
    private async Task<bool> ResignAsync(CancellationToken cancellation)
    {
        if (_log.Leadership is not null && _cluster.Members.Count > 1)
        {
            Volatile.Write(ref _resigned, _time.GetTimestamp());
        }

        return await _cluster.StepDownAsync(cancellation);
    }

    /// <summary>
    /// Returns whether this node stays out of elections. It also does while its disk is full, because it could not
    /// write the first entry of a leadership, and until the core has the log's membership and one is on disk.
    /// </summary>
    private bool Abstains() =>
        _health.Failure is not null
        || Diverged.IsCompleted
        || !_cluster.Uses(_log.Members.Current)
        || _files.Members.Members.NodeIds.Count == 0
        || (
            Volatile.Read(ref _resigned) is var resigned and not long.MinValue
            && _time.GetElapsedTime(resigned) < _limits.Current.Abstention
        );

    /// <summary>
    /// Determines the outcome of an entry after leadership was lost, by waiting for the entry applied at its index.
    /// </summary>
    private async Task<ProposeResult> FindOutcomeAsync(Proposal proposal)
    {
        using var timer = new CancellationTokenSource(_limits.Current.SettleTimeout, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, _lifetime.Token);
        try
        {
            await _log.WaitForApplyAsync(proposal.Index, linked.Token);
            if (proposal.Applied)
            {
                return new ProposeResult(ProposeStatus.Committed, proposal.Index);
            }

            if (!_log.IsCovered(proposal.Index) && _log.TermOf(proposal.Index) != proposal.Term)
            {
                return new ProposeResult(ProposeStatus.NotLeader, 0);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException or IOException or ArgumentOutOfRangeException)
        {
            LogProposalUnknown(proposal.Index, proposal.Term);
        }

        return new ProposeResult(ProposeStatus.Unknown, proposal.Index);
    }

    private async Task RunAsync(Func<CancellationToken, Task> loop)
    {
        try
        {
            await loop(_lifetime.Token);
        }
        catch (Exception e) when (!_lifetime.IsCancellationRequested)
        {
            LogLoopFailed(e);
            _failed.TrySetResult(e);
        }
    }

    /// <summary>Starts a round of replication when one is asked for, and for each heartbeat. A leader that is alone needs none.</summary>
    private async Task AnnounceAsync(CancellationToken cancellation)
    {
        for (var pause = Timeout.InfiniteTimeSpan; ; )
        {
            await _announcements.WaitAndResetAsync(pause, _time, cancellation);
            var started = _time.GetTimestamp();
            try
            {
                await _cluster.ForceReplicationAsync(cancellation);
            }
            catch (Exception e) when (e is NotLeaderException or QuorumUnreachableException)
            {
                // The next leader announces the commits with its no-op entry.
            }

            var isLeader = _cluster.Leader is { IsRemote: false };
            var hasNothingToSend = _cluster.Members.Count == 1 && _log.CommittedIndex == _log.LastIndex;
            var rest = _limits.Current.Heartbeat - _time.GetElapsedTime(started);
            pause = isLeader && !hasNothingToSend ? TimeSpan.FromTicks(Math.Max(0, rest.Ticks)) : Timeout.InfiniteTimeSpan;
        }
    }
}
