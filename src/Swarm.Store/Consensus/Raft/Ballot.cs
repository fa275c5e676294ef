namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// Collects the votes and pre-votes of this node's own candidacy. The core waits for every member although a majority
/// decides, so an unresponsive member would cost each election its full timeout twice. Once a majority has granted, the
/// remaining calls are cancelled.
/// </summary>
internal sealed class Ballot(Func<int> voters, ElectionLog elections)
{
    private readonly Lock _lock = new();
    private Round? _current;

    /// <summary>
    /// Returns the round that this call to <paramref name="nodeId"/> belongs to. Asking a member a second time starts a
    /// new round.
    /// </summary>
    internal Round Join(RaftKind kind, long term, string nodeId)
    {
        lock (_lock)
        {
            var isSameRound = _current?.Kind == kind && _current.Begun.Term == term;
            if (!isSameRound || !_current!.Asked.Add(nodeId))
            {
                _current = new Round(kind, elections.Begin(term));
                _current.Asked.Add(nodeId);
            }

            return _current;
        }
    }

    /// <param name="isGranted"><c>null</c> if the member has not answered.</param>
    internal async Task CountAsync(Round round, string nodeId, bool? isGranted)
    {
        bool decides;
        Election? ended;
        lock (_lock)
        {
            var all = voters();
            round.Answers[nodeId] = isGranted;
            decides = isGranted == true && round.Grants == (all / 2) + 1;
            ended = round.Answers.Count == all ? ResultOf(round) : null;
        }

        if (ended is not null)
        {
            elections.End(ended);
        }

        if (decides)
        {
            await round.Decision.CancelAsync();
        }
    }

    /// <summary>Returns <c>null</c> if this node has abstained, and for a pre-vote after which the vote follows.</summary>
    private static Election? ResultOf(Round round)
    {
        var hasAbstained = round.Answers.GetValueOrDefault(round.Begun.Candidate) != true;
        ElectionOutcome? outcome = (round.Kind, HasMajority: round.Grants > round.Answers.Count / 2) switch
        {
            _ when hasAbstained => null,
            (RaftKind.Vote, true) => ElectionOutcome.Won,
            (RaftKind.Vote, false) => ElectionOutcome.Lost,
            (_, false) => ElectionOutcome.Withdrawn,
            _ => null,
        };
        if (outcome is null)
        {
            return null;
        }

        var members = round.Answers.ToLookup(answer => answer.Value, answer => answer.Key);
        return round.Begun with
        {
            Outcome = outcome.Value,
            Granted = [.. members[true]],
            Refused = [.. members[false]],
            Silent = [.. members[null]],
        };
    }

    internal sealed class Round(RaftKind kind, Election begun)
    {
        internal RaftKind Kind => kind;

        internal Election Begun => begun;

        internal HashSet<string> Asked { get; } = new(StringComparer.Ordinal);

        internal SortedDictionary<string, bool?> Answers { get; } = new(StringComparer.Ordinal);

        internal int Grants => Answers.Count(answer => answer.Value == true);

        // Never disposed: it has no timer, and late calls may still use it.
        internal CancellationTokenSource Decision { get; } = new();
    }
}
