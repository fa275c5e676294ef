namespace Swarm.Manager.Scheduling.Ranking;

/// <summary>Keeps the best of some entries apart from a heap of the others, so that the second best can be read too.</summary>
internal sealed class Contest<T>(int capacity)
    where T : class
{
    private readonly PriorityQueue<T, Rank> _others = new(capacity);

    internal (T Entry, Rank Rank)? First { get; private set; }

    internal Rank? Second => _others.TryPeek(out _, out var rank) ? rank : null;

    internal void Add(T entry, Rank rank)
    {
        if (First is not { } first)
        {
            First = (entry, rank);
        }
        else if (rank.CompareTo(first.Rank) < 0)
        {
            First = (entry, rank);
            _others.Enqueue(first.Entry, first.Rank);
        }
        else
        {
            _others.Enqueue(entry, rank);
        }
    }

    /// <param name="rank">The new rank of the first entry, or <c>null</c> if it leaves the contest.</param>
    internal void RankFirst(Rank? rank)
    {
        var entry = First!.Value.Entry;
        if (rank is null)
        {
            First = _others.TryDequeue(out var next, out var nextRank) ? (next, nextRank) : null;
        }
        else if (_others.TryPeek(out var second, out var secondRank) && secondRank.CompareTo(rank.Value) < 0)
        {
            First = (second, secondRank);
            _others.DequeueEnqueue(entry, rank.Value);
        }
        else
        {
            First = (entry, rank.Value);
        }
    }
}
