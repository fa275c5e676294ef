using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Tests.Histories;

/// <summary>The events of a storm.</summary>
internal sealed class Faults
{
    /// <summary>The moments that are too short for a fault to hit them by chance.</summary>
    private static readonly Func<Message, bool>[] Moments =
    [
        message => message.Kind == RaftKind.Vote,
        message => message.EndsSnapshot,
        message => message.Entries.Count > 0,
        message => message.Entries.Any(entry => entry.IsConfiguration),
    ];

    private readonly World _world;
    private readonly Machines _machines;
    private readonly RaftRules _rules;
    private readonly MemberChanges _changes;
    private readonly HashSet<Func<Message, bool>> _awaited = [];
    private readonly List<ITimer> _delayed = [];

    internal Faults(World world, Machines machines, RaftRules rules, MemberChanges changes)
    {
        (_world, _machines, _rules, _changes) = (world, machines, rules, changes);
        machines.Network.Answered += (message, _) => Strike(message);
    }

    /// <summary>
    /// Returns the events to draw from. Each storm lacks some kinds, because one fault can keep another from having an effect.
    /// </summary>
    internal Action[] ChooseMix()
    {
        Action[] faults = [() => Isolate(Victim()), Split, () => Crash(Victim()), CrashInWrite, CutAllPower, Damage, LoseOneKind];
        Action[] others =
        [
            Heal,
            () => LeaveBareMajority(),
            Restart,
            () => Transfer(_machines.Leaders),
            Ambush,
            _changes.BeginAny,
            _changes.BeginAny,
            _changes.WipeFormerMember,
        ];
        return
        [
            Ambush,
            .. faults.SelectMany(action => Enumerable.Repeat(action, _world.OneOf(0, 0, 0, 1, 2))),
            .. others.SelectMany(action => Enumerable.Repeat(action, _world.OneOf(0, 1, 2, 4))),
        ];
    }

    /// <summary>Withdraws the events that wait for their moment.</summary>
    internal void Disarm()
    {
        _awaited.Clear();
        _delayed.ForEach(timer => timer.Dispose());
        foreach (var manager in _machines.All)
        {
            manager.Disk.BeforeChange = null;
        }
    }

    /// <summary>Connects and starts a majority, and no other members. Returns the connected nodes.</summary>
    internal HashSet<string> LeaveBareMajority()
    {
        var nodes = BareMajority.Choose(_world, _machines, [.. _rules.PossibleMemberships]);

        // Otherwise a leader among them would spare them the election.
        if (_world.Chance(0.7))
        {
            Transfer(_machines.Leaders.Where(leader => nodes.Contains(leader.Id)));
        }

        return Connect(nodes);
    }

    /// <summary>Connects and starts these nodes, and cuts off or kills all others.</summary>
    internal HashSet<string> Connect(HashSet<string> nodes)
    {
        _world.Record($"== only {string.Join(", ", nodes)} are connected");
        var others = Machines.Ids.Except(nodes).ToList();
        _machines.Network.Heal();
        Array.ForEach([.. nodes], _machines.Start);
        if (_world.Chance(0.5))
        {
            _machines.Network.Cut(others, Machines.Ids);
            _machines.Network.Cut(Machines.Ids, others);
        }
        else
        {
            others.Where(id => _machines[id].HasStarted).ToList().ForEach(id => _machines.Crash(id, isPowerCut: false));
        }

        return nodes;
    }

    private string Victim() =>
        _machines.Leaders is [_, ..] leaders && _world.Chance(0.5) ? _world.OneOf(leaders).Id : _world.OneOf(Machines.Ids);

    private void Isolate(params string[] side)
    {
        var (rest, direction) = (Machines.Ids.Except(side).ToList(), _world.OneOf("to", "from", "to and from", "to and from"));
        _world.Record($"== nothing gets {direction} {string.Join(", ", side)}");
        _machines.Network.Cut(direction == "to" ? [] : side, rest);
        _machines.Network.Cut(rest, direction == "from" ? [] : side);
    }

    private void Split() => Isolate([.. Machines.Ids.Where(_ => _world.Chance(0.5))]);

    /// <summary>Lets elections fail again and again, or leaders be elected who reach no follower.</summary>
    private void LoseOneKind()
    {
        Isolate(Victim());
        _machines.Network.LostKind = _world.OneOf(RaftKind.Vote, RaftKind.Vote, RaftKind.Append);
        _world.Record($"== each {_machines.Network.LostKind} is lost");
    }

    private void Heal()
    {
        _world.Record("== the network heals");
        _machines.Network.Heal();
    }

    private void Crash(string id)
    {
        _machines.Crash(id, isPowerCut: _world.Chance(0.7));
        if (_world.Chance(0.7))
        {
            _delayed.Add(_world.After(_world.UpTo(500), () => _machines.Start(id)));
        }
    }

    private void CrashInWrite()
    {
        var (id, calls) = (Victim(), _world.Random.Next(1, 30));
        _machines[id].Disk.BeforeChange = () =>
        {
            if (--calls == 0)
            {
                _world.Count("crashes in a write");
                _world.OneOf<Action<string>>(Crash, KillAndCutPowerLater)(id);
            }
        };
    }

    /// <summary>The process in between finds writes that are not durable yet.</summary>
    private void KillAndCutPowerLater(string id)
    {
        _machines.Crash(id, isPowerCut: false);
        _delayed.Add(_world.After(TimeSpan.Zero, () => _machines.Start(id)));
        _delayed.Add(_world.After(_world.UpTo(300), () => Crash(id)));
    }

    private void CutAllPower()
    {
        foreach (var member in _rules.Committed.Members)
        {
            _machines.Crash(member, isPowerCut: true);
        }

        Restart();
    }

    private void Damage()
    {
        var id = Victim();
        _machines.Damage(id);
        _machines.Start(id);
    }

    private void Restart() => Array.ForEach(Machines.Ids, _machines.Start);

    private void Transfer(IEnumerable<Manager> leaders)
    {
        foreach (var leader in leaders)
        {
            _world.Record($"== {leader.Id} gives its leadership away");
            _world.Count("transfers");
            _world.Watch(leader.UnlessEndedAsync(leader.Raft.TransferLeadershipAsync(CancellationToken.None)));
        }
    }

    private void Ambush() => _awaited.Add(_world.OneOf(Moments));

    private void Strike(Message message)
    {
        if (_awaited.RemoveWhere(moment => moment(message)) == 0)
        {
            return;
        }

        _world.Count("ambushes");
        var id = _world.OneOf(message.From, message.To);
        _world.OneOf(() => Isolate(id), () => Crash(id), _changes.GiveUpAndBeginAnother)();
    }
}
