using System.Collections.Immutable;
using Microsoft.Extensions.Logging;

namespace Swarm.Store.Consensus.Raft;

/// <summary>Keeps the latest elections in memory: this node's own candidacies, and those that its leaders have won. Thread-safe.</summary>
internal sealed partial class ElectionLog(string nodeId, TimeProvider time, ILogger logger)
{
    private const int MaxElections = 32;

    private readonly Lock _lock = new();
    private ImmutableList<Election> _elections = [];
    private (string Id, long HeardAt) _leader = ("", 0);

    /// <summary>This node's last failure since it heard from a leader.</summary>
    private Election? _failure;
    private volatile bool _isCandidate;

    internal event Action<Election>? Added;

    internal ImmutableList<Election> Elections => Volatile.Read(ref _elections);

    /// <summary>Whether this node has asked for votes or pre-votes since it last heard from a leader.</summary>
    internal bool IsCandidate => _isCandidate;

    internal void HearFrom(string leader)
    {
        lock (_lock)
        {
            (_leader, _failure, _isCandidate) = ((leader, time.GetTimestamp()), null, false);
        }
    }

    /// <summary>Returns a candidacy that begins now, still without its votes.</summary>
    internal Election Begin(long term)
    {
        lock (_lock)
        {
            _isCandidate = true;
            return new Election
            {
                At = time.GetUtcNow(),
                Term = term,
                Candidate = nodeId,
                FormerLeader = _leader.Id,
                Silence = time.GetElapsedTime(_leader.HeardAt),
            };
        }
    }

    /// <summary>Adds an own candidacy, unless it repeats the last failure. A manager that is cut off fails twice a second.</summary>
    internal void End(Election election)
    {
        lock (_lock)
        {
            if (_failure is { } last && IsAlike(last, election))
            {
                return;
            }

            _failure = election;
        }

        if (election.Outcome == ElectionOutcome.Won)
        {
            HearFrom(nodeId);
        }

        Add(election);
    }

    internal void Add(Election election)
    {
        ImmutableInterlocked.Update(ref _elections, known => [.. known.TakeLast(MaxElections - 1), election]);
        var (result, reason) = (election.ResultText(id => id), election.ReasonText(id => id));
        LogElection(result, reason);
        Added?.Invoke(election);
    }

    private static bool IsAlike(Election first, Election second) =>
        (first.Term, first.Outcome) == (second.Term, second.Outcome) && first.Granted.SequenceEqual(second.Granted);

    [LoggerMessage(2040, LogLevel.Information, "election: {Result} {Reason}")]
    private partial void LogElection(string result, string reason);
}
