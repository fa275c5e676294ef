using System.Text;
using Swarm.Store.Consensus.Raft;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Tests.Histories;

/// <summary>
/// Checks the rules of Ongaro's dissertation, "Consensus: Bridging Theory and Practice", against the logs of all nodes and their messages.
/// It takes the memberships from the logs' entries, and not from what the managers believe.
/// </summary>
internal sealed class RaftRules
{
    private readonly World _world;
    private readonly Machines _machines;
    private readonly Dictionary<(long Index, long Term), Entry> _entries = [];
    private readonly List<Entry> _newMemberships = [];
    private readonly Dictionary<long, string> _leaders = [];
    private readonly Dictionary<string, long> _terms = [];
    private readonly HashSet<long> _checkedTerms = [];
    private readonly Dictionary<(string Voter, long Term), string> _votes = [];
    private readonly HashSet<(string Voter, long Term, string Candidate)> _granted = [];

    internal RaftRules(World world, Machines machines)
    {
        (_world, _machines) = (world, machines);
        Committed = _entries[(0, 0)] = new Entry(Machines.Ids[0]);
        machines.Network.Sent += OnSent;
        machines.Network.Answered += OnAnswered;
        machines.Wiped += Forget;
    }

    /// <summary>The last entry that any manager has committed.</summary>
    internal Entry Committed { get; private set; }

    /// <summary>The committed membership, and those that a leader could still commit.</summary>
    internal IEnumerable<IReadOnlyList<string>> PossibleMemberships =>
        _entries.Values.Where(entry => entry.Contains(Committed)).Select(entry => entry.Members).Distinct();

    internal static bool IsMajority(IReadOnlyList<string> members, Func<string, bool> counts) => members.Count(counts) > members.Count / 2;

    internal Entry? Find(long index, long term) => _entries.GetValueOrDefault((index, term));

    internal void Check()
    {
        var logs = _machines.All.ToDictionary(manager => manager.Id, manager => Read(manager, manager.Raft.Log.LastIndex));
        foreach (var manager in _machines.All)
        {
            CheckElection(manager, logs[manager.Id]);
            var (before, log) = (Committed, logs[manager.Id]);
            Commit(manager.Id, log.UpTo(manager.Raft.Log.CommittedIndex));
            if (Committed != before)
            {
                CheckQuorum(log, logs);
            }
        }

        foreach (var manager in _machines.All)
        {
            CheckProcess(manager);
            CheckDurability(manager.Id, logs);
        }

        _newMemberships.ForEach(CheckChange);
        _newMemberships.Clear();
    }

    /// <summary>No committed entry changes (section 3.6).</summary>
    internal void Commit(string id, Entry entry)
    {
        if (entry.Contains(Committed))
        {
            Committed = entry;
        }
        else if (!Committed.Contains(entry))
        {
            _world.Violate($"{id} has committed {entry}, which contradicts the committed {Committed}");
        }
    }

    /// <summary>Logs match: entries with the same index and term are equal, and so are all before them (section 3.5).</summary>
    private Entry Read(Manager manager, long index)
    {
        var log = manager.Raft.Log;
        var known = Find(index, log.TermOf(index));
        if (known is not null && manager.Seen.Contains(known))
        {
            return known;
        }

        if (index == 0 || log.Read(index, index) is not [var item])
        {
            return known ?? throw new InvalidOperationException($"the snapshot of {manager.Id} ends with an entry that no log has had");
        }

        var previous = Read(manager, index - 1);
        known ??= Add(new Entry(previous, item));
        if ((known.Previous, known.Kind, known.Text) != (previous, item.Kind, Encoding.UTF8.GetString(item.Content.Span)))
        {
            _world.Violate($"the log of {manager.Id} has {known}, but differs from another log with that entry");
        }

        manager.Seen.Add(known);
        return known;
    }

    private Entry Add(Entry entry)
    {
        if (entry.Kind == LogItemKind.Members)
        {
            _newMemberships.Add(entry);
        }

        return _entries[(entry.Index, entry.Term)] = entry;
    }

    /// <summary>All members apply the same, and none forgets its term or gives up.</summary>
    private void CheckProcess(Manager manager)
    {
        var raft = manager.Raft;
        var applied = Committed.UpTo(raft.Log.AppliedIndex);
        if (applied.Index < raft.Log.AppliedIndex || manager.Ledger.Digest != applied.Digest)
        {
            _world.Violate($"the state of {manager.Id} is not the result of committed entries up to {raft.Log.AppliedIndex}");
        }

        if (raft.Log.Term < _terms.GetValueOrDefault(manager.Id))
        {
            _world.Violate($"{manager.Id} has gone back from term {_terms[manager.Id]} to {raft.Log.Term}");
        }

        _terms[manager.Id] = raft.Log.Term;
        if (raft.Failed.IsCompleted || raft.Diverged.IsCompleted)
        {
            _world.Violate($"{manager.Id} has stopped: {(raft.Failed.IsCompleted ? raft.Failed.Result : raft.Diverged.Result)}");
        }
    }

    /// <summary>A leader has the votes of a majority of its newest membership (section 4.1), and all committed entries (3.6).</summary>
    private void CheckElection(Manager manager, Entry log)
    {
        if (manager.Raft.Log.Leadership is not var (term, firstIndex))
        {
            return;
        }

        Lead(manager.Id, term);
        if (!_checkedTerms.Add(term))
        {
            return;
        }

        _world.Count("elections");
        var members = log.UpTo(firstIndex - 1).MembersFor(manager.Id);
        if (!IsMajority(members, id => id == manager.Id || _granted.Contains((id, term, manager.Id))))
        {
            _world.Violate($"{manager.Id} leads in term {term} without the votes of a majority of {string.Join(", ", members)}");
        }

        if (term > Committed.Term && !log.Contains(Committed))
        {
            _world.Violate($"{manager.Id} leads in term {term} without the committed {Committed}");
        }
    }

    /// <summary>An entry is committed only when a majority of the newest membership has it on disk (sections 3.5 and 4.1).</summary>
    /// <param name="log">The log that has committed it. A later membership in it may have been appended before or after that.</param>
    private void CheckQuorum(Entry log, Dictionary<string, Entry> logs)
    {
        var holders = Machines.Ids.Where(id => Durable(id, logs).Contains(Committed)).ToList();
        var leader = _leaders[Committed.Term];
        if (!IsMajority(Committed.MembersFor(leader), holders.Contains) && !IsMajority(log.Members, holders.Contains))
        {
            _world.Violate($"{Committed} is committed by {string.Join(", ", holders)}, no majority of {string.Join(", ", log.Members)}");
        }
    }

    /// <summary>If all nodes lost their power now, none that lacks a committed entry could get the votes of a majority.</summary>
    private void CheckDurability(string id, Dictionary<string, Entry> logs)
    {
        var own = Durable(id, logs);
        if (!own.Contains(Committed) && IsMajority(Committed.Members, voter => own.IsAsNewAs(Durable(voter, logs))))
        {
            var disks = Committed.Members.Select(member => $"{member} has {Durable(member, logs)}");
            _world.Violate($"{id} could be elected with {own}, although {Committed} is committed. On disk, {string.Join(", ", disks)}");
        }
    }

    /// <summary>What the log claims to have synced. Power cuts check that claim.</summary>
    private Entry Durable(string id, Dictionary<string, Entry> logs) => logs[id].UpTo(_machines[id].Raft.Log.DurableIndex);

    /// <summary>One member changes at a time, after the previous change has committed (section 4.1).</summary>
    private void CheckChange(Entry change)
    {
        var changed = change.Members.Except(change.FormerMembers).Count() + change.FormerMembers.Except(change.Members).Count();
        if (changed > 1 || change.Previous!.MembersIndex > Committed.Index)
        {
            var (from, to) = (string.Join(", ", change.FormerMembers), string.Join(", ", change.Members));
            _world.Violate($"{change} changes the members from {from} to {to}, while {Committed} is the last committed one");
        }
    }

    private void Forget(string id)
    {
        _terms.Remove(id);
        _votes.Keys.Where(vote => vote.Voter == id).ToList().ForEach(vote => _votes.Remove(vote));
    }

    private void OnSent(Message message)
    {
        if (message.Kind is RaftKind.Append or RaftKind.SnapshotChunk)
        {
            Lead(message.From, message.Term);
        }
        else if (message.Kind == RaftKind.Vote)
        {
            Vote(message.From, message);
        }
    }

    private void OnAnswered(Message message, ReadOnlyMemory<byte> reply)
    {
        if (message.Kind == RaftKind.Vote && Message.Grants(reply))
        {
            Vote(message.To, message);
        }
        else if (message.Kind == RaftKind.Append && !Message.Accepts(reply))
        {
            CheckRejection(message);
        }
    }

    /// <summary>A node accepts an append of its leader that continues what it has committed (figure 3.1).</summary>
    private void CheckRejection(Message message)
    {
        var log = _machines[message.To].Raft.Log;
        var isAlone = log.Members.Current.NodeIds is [var only] && only == message.To;
        if (!isAlone && message.Term == log.Term && message.ReadAppend().PreviousIndex <= log.CommittedIndex)
        {
            _world.Violate($"{message.To} has committed entry {log.CommittedIndex}, but rejects {message}");
        }
    }

    /// <summary>A term has one leader (section 3.4).</summary>
    private void Lead(string id, long term)
    {
        if (!_leaders.TryAdd(term, id) && _leaders[term] != id)
        {
            _world.Violate($"{_leaders[term]} and {id} both lead in term {term}");
        }
    }

    /// <summary>A node has one vote in a term, also across restarts.</summary>
    private void Vote(string voter, Message request)
    {
        _granted.Add((voter, request.Term, request.From));
        if (!_votes.TryAdd((voter, request.Term), request.From) && _votes[(voter, request.Term)] != request.From)
        {
            _world.Violate($"{voter} votes for {_votes[(voter, request.Term)]} and for {request.From} in term {request.Term}");
        }
    }
}
