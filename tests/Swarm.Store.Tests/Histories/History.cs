namespace Swarm.Store.Tests.Histories;

/// <summary>
/// One seeded life of a cluster. Storms of faults and changes of members alternate with calm times, in which a bare majority must make
/// progress. In the last one, all members must catch up. The rules are checked after each step.
/// </summary>
internal sealed class History
{
    private const int Storms = 4;
    private const int MaxEventsPerStorm = 25;

    /// <summary>
    /// Late replies make timeouts up to twenty times as long. Each reply that <see cref="LossyNetwork"/> loses then costs a minute.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    private readonly World _world;
    private readonly Machines _machines;
    private readonly RaftRules _rules;
    private readonly Clients _clients;
    private readonly MemberChanges _changes;
    private readonly Faults _faults;

    internal History(World world, string root)
    {
        _world = world;
        _machines = new Machines(world, root);
        _rules = new RaftRules(world, _machines);
        _clients = new Clients(world, _rules);
        _changes = new MemberChanges(world, _machines, _rules);
        _faults = new Faults(world, _machines, _rules, _changes);
        _machines.Starting += WriteWhenDeposed;
    }

    internal async Task RunAsync()
    {
        var life = LiveAsync();
        _world.Watch(life);
        while (!life.IsCompleted && _world.Violation is null)
        {
            try
            {
                await _world.StepAsync();
                _rules.Check();
            }
            catch (Exception error)
            {
                _world.Violate($"{error}");
            }
        }

        _clients.CheckRefusals();
    }

    private async Task LiveAsync()
    {
        Array.ForEach(Machines.Ids, _machines.Start);
        await UntilAsync("the founder leads", () => _machines.Leaders.Count > 0);
        foreach (var id in Machines.Ids[1.._world.Random.Next(2, 6)])
        {
            await _changes.ToggleAsync(_machines[Machines.Ids[0]], id, Patience);
        }

        for (var storm = 1; storm < Storms; storm++)
        {
            await StormAsync();
            var majority = _faults.LeaveBareMajority();
            await CalmAsync(majority);
            await ChangeWhileSomeAreAwayAsync(majority);
        }

        await StormAsync();
        await CalmAsync(_faults.Connect([.. Machines.Ids]));
    }

    /// <summary>Few changes of members succeed in a storm.</summary>
    private async Task ChangeWhileSomeAreAwayAsync(HashSet<string> majority)
    {
        _changes.WipeFormerMember();
        var outsiders = Machines.Ids.Except(_rules.PossibleMemberships.SelectMany(members => members)).ToList();
        _faults.Connect([.. majority, .. outsiders]);
        if (_machines.Leaders.FirstOrDefault(one => majority.Contains(one.Id)) is { } leader)
        {
            await _changes.ChangeOftenAsync(leader, outsiders);
        }

        if (_world.Chance(0.5))
        {
            await CalmAsync(_faults.LeaveBareMajority());
        }
    }

    private async Task StormAsync()
    {
        // Otherwise the nodes that were cut off in the calm time stay away, and miss even more.
        if (_world.Chance(0.5))
        {
            _machines.Network.Heal();
        }

        _machines.Network.FaultRate = _world.OneOf(0, 0, 0.01, 0.03, 0.1);
        var (mix, pause) = (_faults.ChooseMix(), _world.OneOf(100, 400, 1000));
        var (load, writes) = (TimeSpan.FromMilliseconds(_world.OneOf(10, 25, 60, 250)), _world.OneOf(0, 0.1, 0.9, 0.9));
        _world.Record($"== a storm begins, with a rate of {_machines.Network.FaultRate} for faults of messages");
        using (_world.Time.CreateTimer(_ => Request(writes), null, load, load))
        {
            for (var events = _world.Random.Next(MaxEventsPerStorm); events >= 0; events--)
            {
                _world.OneOf(mix)();
                await _world.DelayAsync(TimeSpan.FromMilliseconds(_world.Random.Next(pause)));
            }
        }

        _changes.CancelAll();
        await UntilAsync("the cancelled changes of members end", () => _changes.IsIdle);
        _faults.Disarm();
    }

    private void Request(double writeShare)
    {
        foreach (var leader in _machines.Leaders)
        {
            _world.Watch(_world.Chance(writeShare) ? _clients.WriteAsync(leader) : _clients.ReadAsync(leader));
        }

        if (_machines[_world.OneOf(Machines.Ids)] is { IsUp: true, Raft.Leadership.LeaderId: not null } any)
        {
            _world.Watch(_clients.ReadAsync(any));
        }
    }

    /// <summary>
    /// Writes as another thread could, between the moment when a leader learns of a later term and the one when it steps down.
    /// </summary>
    private void WriteWhenDeposed(Manager manager)
    {
        var written = 0L;
        manager.Interruptible += () =>
        {
            if (
                manager is { IsUp: true, Raft.Leadership: { IsLeader: true, Term: var term } }
                && term < manager.Raft.Log.Term
                && term > written
            )
            {
                written = term;
                _world.Watch(_clients.WriteAsync(manager));
            }
        };
    }

    private async Task CalmAsync(HashSet<string> connected)
    {
        _world.Record("== the storm has ended");
        _machines.Network.FaultRate = 0;
        var names = string.Join(", ", connected);
        var writes = new List<Task<Entry?>>();
        await UntilAsync($"one of {names} leads and commits a write", () =>
        {
            // A deposed leader may take long to say that it does not know the outcome.
            writes.AddRange(_machines.Leaders.Where(leader => connected.Contains(leader.Id)).Select(_clients.WriteAsync));
            return writes.Any(IsAcknowledged);
        });
        var entry = (await writes.First(IsAcknowledged))!;

        // A leader that was cut off may not know it yet.
        Request(writeShare: 0);
        await UntilAsync($"all members among {names} apply {entry}", () =>
            entry.Members.Where(connected.Contains).All(id => _machines[id].Raft.Log.AppliedIndex >= entry.Index)
        );

        static bool IsAcknowledged(Task<Entry?> write) => write is { IsCompleted: true, Result: not null };
    }

    private async Task UntilAsync(string what, Func<bool> condition)
    {
        var deadline = _world.Time.Elapsed + Patience;
        while (!condition())
        {
            if (_world.Time.Elapsed > deadline)
            {
                _world.Violate($"waited {Patience.TotalSeconds} s in vain until {what}");
            }

            await _world.DelayAsync(TimeSpan.FromMilliseconds(50));
        }
    }
}
