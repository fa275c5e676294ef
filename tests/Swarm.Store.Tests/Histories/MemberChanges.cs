using Swarm.Store.Consensus;

namespace Swarm.Store.Tests.Histories;

/// <summary>Adds and removes members as the managers' loops do, but also several at once, and with little patience.</summary>
internal sealed class MemberChanges(World world, Machines machines, RaftRules rules)
{
    private readonly List<(string Id, CancellationTokenSource Patience)> _running = [];

    internal bool IsIdle => _running.Count == 0;

    internal void CancelAll() => _running.ToList().ForEach(change => change.Patience.Cancel());

    /// <summary>Lets each leader begin a series of changes.</summary>
    internal void BeginAny()
    {
        foreach (var leader in machines.Leaders)
        {
            world.Watch(ChangeOftenAsync(leader, Machines.Ids));
        }
    }

    internal void GiveUpAndBeginAnother()
    {
        CancelAll();
        BeginAny();
    }

    /// <summary>Removes the node if this leader lists it as a member, and otherwise adds it. Returns whether that was done.</summary>
    internal async Task<bool> ToggleAsync(Manager leader, string id, TimeSpan limit)
    {
        var isRemoval = leader.Raft.Members.Any(member => member.NodeId == id);
        var what = $"{(isRemoval ? "removal" : "addition")} of {id}";
        using var patience = new CancellationTokenSource(limit, world.Time);
        world.Record($"== {leader.Id} begins the {what}");
        _running.Add((id, patience));
        try
        {
            var change = isRemoval ? leader.Raft.RemoveMemberAsync(id, patience.Token) : leader.Raft.AddMemberAsync(id, patience.Token);
            var isDone = await change;
            world.Record($"== the {what} returns {isDone}");
            if (isDone)
            {
                world.Count(isRemoval ? "removals" : "additions");
            }

            return isDone;
        }
        catch (Exception end) when (end is NotLeadingException or OperationCanceledException || leader.HasEnded)
        {
            world.Record($"== the {what} ends with {end.GetType().Name}");
            world.Count("interrupted changes");
            return false;
        }
        finally
        {
            _running.Remove((id, patience));
        }
    }

    /// <summary>Lets a former member delete its log. It does so only when no addition of it can commit any more.</summary>
    internal void WipeFormerMember()
    {
        var needed = rules.PossibleMemberships.SelectMany(members => members).Concat(_running.Select(change => change.Id));
        if (Machines.Ids.Except(needed).Where(id => machines[id].Raft.Log.LastIndex > 0).ToList() is [_, ..] former)
        {
            var id = world.OneOf(former);
            machines.Wipe(id);
            machines.Start(id);
        }
    }

    /// <summary>Makes changes until one fails. Most clusters stay between three and five members.</summary>
    /// <param name="candidates">The nodes that may be added.</param>
    internal async Task ChangeOftenAsync(Manager leader, IEnumerable<string> candidates)
    {
        for (var left = world.Random.Next(1, 5); left > 0; left--)
        {
            var members = leader.Raft.Members.Select(member => member.NodeId).ToList();
            var grows = world.Random.Next(2, Machines.Ids.Length + 1) > members.Count;
            List<string> choices = [.. grows ? candidates.Except(members) : members.Except([leader.Id])];
            var limit = world.Chance(0.2) ? world.UpTo(100) : TimeSpan.FromSeconds(world.OneOf(0.5, 0.5, 3));
            if (choices.Count > 0 && !await ToggleAsync(leader, world.OneOf(choices), limit))
            {
                return;
            }
        }
    }
}
