namespace Swarm.Store.Tests.Histories;

/// <summary>Chooses nodes that can make progress only if all of their members take part.</summary>
internal static class BareMajority
{
    private const int Draws = 20;

    /// <param name="memberships">Those that may count. The result is a majority of each, and may have nodes that are in none.</param>
    internal static HashSet<string> Choose(World world, Machines machines, IReadOnlyList<string>[] memberships)
    {
        var drawn = Enumerable.Range(0, Draws).Select(_ => Draw(world, memberships));
        if (world.Chance(0.3))
        {
            return drawn.MaxBy(nodes => machines.Leaders.Count(leader => nodes.Contains(leader.Id)))!;
        }

        return drawn.MaxBy(nodes => Difficulty([.. nodes.Select(id => machines[id])]))!;
    }

    private static HashSet<string> Draw(World world, IReadOnlyList<string>[] memberships)
    {
        var chosen = Machines.Ids.ToHashSet();
        foreach (var id in Machines.Ids.OrderBy(_ => world.Random.Next()))
        {
            var isNeeded = !memberships.All(members => RaftRules.IsMajority(members, other => other != id && chosen.Contains(other)));
            if (!isNeeded && (memberships.Any(members => members.Contains(id)) || world.Chance(0.5)))
            {
                chosen.Remove(id);
            }
        }

        return chosen;
    }

    /// <summary>An election is hardest if only one node can win it, and its voters have never heard of it or have a later term.</summary>
    private static int Difficulty(List<Manager> nodes)
    {
        var winner = nodes.MaxBy(node => node.Raft.LastEntry)!;
        var voters = nodes.Where(node => node != winner && winner.Raft.Log.Members.Current.NodeIds.Contains(node.Id)).ToList();
        if (voters.Any(voter => voter.Raft.LastEntry == winner.Raft.LastEntry))
        {
            return 0;
        }

        return 1
            + voters.Count(voter =>
                !voter.Raft.Log.Members.Current.NodeIds.Contains(winner.Id) || voter.Raft.Log.Term > winner.Raft.Log.Term
            );
    }
}
