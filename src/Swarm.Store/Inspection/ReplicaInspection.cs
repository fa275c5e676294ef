using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Store.Consensus;
using Swarm.Store.Consensus.Raft;
using Swarm.Store.Consensus.Raft.Disk;
using Swarm.Store.Replication;

namespace Swarm.Store.Inspection;

/// <summary>Reports on this manager's replica, and asks the others about theirs. Their other messages pass on to the store.</summary>
public sealed class ReplicaInspection(ReplicatedStore store, RaftConsensus consensus, IPeerTransport transport, TimeProvider time)
    : IPeerHandler
{
    public const int MaxEntries = 100;

    /// <summary>The request, which is followed by one byte with the number of entries.</summary>
    private const byte Kind = IConsensus.FirstStoreKind + 3;

    /// <summary>A connection needs its handshakes first.</summary>
    private const int RoundTripsPerCall = 4;

    /// <summary>A live view waits this long for a manager nearby.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Is raised for each candidacy of this manager, and for the election of each leader that it follows.</summary>
    public event Action<Election>? ElectionEnded
    {
        add => consensus.Elections.Added += value;
        remove => consensus.Elections.Added -= value;
    }

    /// <param name="entries">How many entries are read from the end of the log, up to <see cref="MaxEntries"/>.</param>
    public ReplicaReport Own(int entries)
    {
        // Each index is read before the next greater one, because they all grow meanwhile.
        var (log, leadership) = (consensus.Log, consensus.Leadership);
        var (applied, committed, last) = (log.AppliedIndex, log.CommittedIndex, log.LastIndex);
        return new ReplicaReport
        {
            NodeId = consensus.NodeId,
            Role = leadership.LeaderId switch
            {
                null when consensus.Elections.IsCandidate => RaftRole.Candidate,
                var leader when leader == consensus.NodeId => RaftRole.Leader,
                _ => RaftRole.Follower,
            },
            Term = log.Term,
            LeaderId = leadership.LeaderId ?? "",
            LastIndex = last,
            CommitIndex = committed,
            AppliedIndex = applied,
            Voters = [.. log.Members.Current.NodeIds],
            Entries = EntriesUpTo(last, Math.Min(entries, MaxEntries)),
            Elections = [.. consensus.Elections.Elections],
        };
    }

    /// <summary>Returns the reports of this manager, and of those other voters that answer in time.</summary>
    public async Task<IReadOnlyList<ReplicaReport>> AllAsync(int entries, CancellationToken cancellation)
    {
        var others = consensus.Log.Members.Current.NodeIds.Where(id => id != consensus.NodeId);
        var answers = await Task.WhenAll(others.Select(id => AskAsync(id, entries, cancellation)));
        return [Own(entries), .. answers.OfType<ReplicaReport>()];
    }

    /// <summary>Asks each new leader how it was elected, so that the record outlives that leader.</summary>
    public async Task FollowElectionsAsync(CancellationToken cancellation)
    {
        await foreach (var leadership in store.WatchLeadershipAsync(cancellation))
        {
            if (leadership.LeaderId is not { } leader || leader == consensus.NodeId || consensus.Elections.Elections.Exists(IsVictory))
            {
                continue;
            }

            if ((await AskAsync(leader, entries: 0, cancellation))?.Elections.LastOrDefault(IsVictory) is { } victory)
            {
                consensus.Elections.Add(victory);
            }

            bool IsVictory(Election election) => election.Outcome == ElectionOutcome.Won && election.Term == leadership.Term;
        }
    }

    public async Task<ReadOnlyMemory<byte>> HandleAsync(string callerNodeId, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        if (request.Span is [Kind, var entries])
        {
            return Codec.Serialize(Own(entries));
        }

        return await store.HandleAsync(callerNodeId, request, cancellation);
    }

    private async Task<ReplicaReport?> AskAsync(string nodeId, int entries, CancellationToken cancellation)
    {
        using var timer = new CancellationTokenSource(Timeout + (RoundTripsPerCall * consensus.RoundTrip), time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            var request = new[] { Kind, (byte)Math.Min(entries, MaxEntries) };
            return Codec.Deserialize<ReplicaReport>(await transport.CallAsync(nodeId, request, linked.Token));
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // The manager is unreachable, or has release 1.4.
            return null;
        }
    }

    private ImmutableArray<DescribedEntry> EntriesUpTo(long last, int count) =>
        [
            .. from back in Enumerable.Range(0, (int)Math.Min(count, last)).Reverse()
            let item = Find(last - back)
            where item is not null
            select new DescribedEntry
            {
                Index = item.Index,
                Term = item.Term,
                Text = EntryText.Of(item, store.View),
            },
        ];

    /// <summary>Only a committed entry is read from the disk, because a new leader may be overwriting the others.</summary>
    private LogItem? Find(long index) =>
        index <= consensus.Log.CommittedIndex ? consensus.Log.Read(index, index).FirstOrDefault() : consensus.Log.Find(index);
}
