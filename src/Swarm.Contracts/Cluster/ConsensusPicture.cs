using static System.FormattableString;

namespace Swarm.Api.Wire;

/// <summary>Joins what managers say about their replicas into the tables of both `swarm raft` and the web page.</summary>
public sealed class ConsensusPicture
{
    public const int DefaultEntries = 10;

    private const string Silent = "no answer";
    private const int MaxElections = 5;

    private readonly Dictionary<string, string> _names;

    /// <param name="entries">The number of entries for which each manager was asked.</param>
    public ConsensusPicture(IReadOnlyList<ConsensusState> answers, int entries)
    {
        // A manager that lacks the record of a voter has only its id.
        _names = answers
            .SelectMany(answer => answer.Voters ?? new Dictionary<string, string>())
            .OrderBy(voter => voter.Value == voter.Key)
            .DistinctBy(voter => voter.Key)
            .ToDictionary();
        var silent = _names
            .Keys.Except(answers.Select(answer => answer.NodeID))
            .Select(id => new ConsensusState { NodeID = id, State = Silent });
        Managers = [.. answers.Concat(silent).OrderBy(manager => NameOf(manager.NodeID), StringComparer.Ordinal)];
        Entries = EntriesOf(entries);
        Elections =
        [
            .. answers
                .SelectMany(answer => answer.Elections ?? [])
                .DistinctBy(election => (election.At, election.CandidateID))
                .OrderBy(election => (election.At, election.Term))
                .TakeLast(MaxElections),
        ];
    }

    /// <summary>Those that have answered, and the other voters.</summary>
    public IReadOnlyList<ConsensusState> Managers { get; }

    /// <summary>The latest entries, and all that are not committed. An index has several rows while the logs differ there.</summary>
    public IReadOnlyList<HeldEntry> Entries { get; }

    /// <summary>The latest elections, oldest first.</summary>
    public IReadOnlyList<ConsensusElection> Elections { get; }

    public OverviewColumn<ConsensusState>[] ManagerColumns =>
        [
            new("Manager", manager => NameOf(manager.NodeID)),
            new("State", manager => manager.State ?? (manager.IsLeader ? "leader" : "follower")),
            new("Term", manager => Figure(manager, manager.Term)),
            new("Leader", manager => manager.LeaderID.Length > 0 ? NameOf(manager.LeaderID) : "-"),
            new("Last", manager => Figure(manager, manager.LastIndex)),
            new("Committed", manager => Figure(manager, manager.CommitIndex)),
            new("Applied", manager => Figure(manager, manager.AppliedIndex)),
            new("Voters", manager => manager.Voters is { } voters ? NamesOf(voters.Keys) : "-"),
        ];

    public OverviewColumn<HeldEntry>[] EntryColumns =>
        [
            new("Index", row => Invariant($"{row.Entry.Index}")),
            new("Term", row => Invariant($"{row.Entry.Term}")),
            new("Stored on", row => NamesOf(row.Holders)),
            new("Committed", row => row.IsCommitted ? "yes" : "no"),
            new("Entry", row => row.Entry.Text),
        ];

    private static string Figure(ConsensusState manager, long? value) =>
        manager.State == Silent || value is null ? "-" : Invariant($"{value}");

    private List<HeldEntry> EntriesOf(int count)
    {
        var rows = (
            from manager in Managers
            from entry in manager.Entries ?? []
            group (manager, entry) by (entry.Index, entry.Term, manager.Lineage) into copies
            orderby copies.Key
            select new HeldEntry(
                copies.First().entry,
                [.. copies.Select(copy => copy.manager.NodeID)],
                copies.Any(copy => copy.manager.CommitIndex >= copy.entry.Index)
            )
        ).ToList();
        var oldest = rows.Select(row => row.Entry.Index).DefaultIfEmpty().Max() - count;
        return rows.FindAll(row => row.Entry.Index > oldest || !row.IsCommitted);
    }

    private string NameOf(string id) => _names.GetValueOrDefault(id, id);

    private string NamesOf(IEnumerable<string> ids) => string.Join(',', ids.Select(NameOf).Order(StringComparer.Ordinal));
}

/// <param name="Holders">The ids of the managers that have reported the entry.</param>
/// <param name="IsCommitted">Whether one of them knows that it is committed.</param>
public sealed record HeldEntry(ConsensusEntry Entry, IReadOnlyList<string> Holders, bool IsCommitted);
