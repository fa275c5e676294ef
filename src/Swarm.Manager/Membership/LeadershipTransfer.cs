using Swarm.Store;
using Swarm.Store.Consensus;

namespace Swarm.Manager.Membership;

/// <summary>Transfers the leadership to another manager before the leader stops.</summary>
public static class LeadershipTransfer
{
    /// <summary>Time limit for the election of a successor, enough for several rounds.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns whether enough members respond to elect one other than the current leader.</summary>
    public static bool IsPossible(IReadOnlyList<ConsensusMember> members, string leader)
    {
        var voters = members.Where(member => member.Voter).ToList();
        var others = voters.Count(member => member.NodeId != leader && member.Reachable == true);
        return others > 0 && others + 1 > voters.Count / 2;
    }

    /// <summary>Says why the successor cannot be elected, or returns <c>null</c>.</summary>
    /// <param name="successor">Is empty if any other member will do.</param>
    internal static string? Obstacle(IReadOnlyList<ConsensusMember> members, string leader, string successor)
    {
        if (members.Any(member => member.NodeId == successor && member.Reachable != true))
        {
            return $"manager {successor} cannot become the leader: it is unreachable";
        }

        return IsPossible(members, leader)
            ? null
            : "the leadership cannot be transferred: too few other managers are reachable to elect a new leader";
    }

    /// <summary>
    /// Gives up the leadership and returns the node id of the next leader. On a follower, this only waits for a leader
    /// other than itself.
    /// </summary>
    public static async Task<string> ToAnotherAsync(IObjectStore store, IConsensus consensus, string self, CancellationToken cancellation)
    {
        var term = store.Leadership.Term;
        await consensus.TransferLeadershipAsync(cancellation);
        await foreach (var leadership in store.WatchLeadershipAsync(cancellation))
        {
            if (leadership.LeaderId is { } leader && leader != self)
            {
                return leader;
            }

            // On slow disks, the election can outlast this node's abstention.
            if (leadership.IsLeader && leadership.Term > term)
            {
                term = leadership.Term;
                await consensus.TransferLeadershipAsync(cancellation);
            }
        }

        throw new OperationCanceledException("the store has stopped", cancellation);
    }
}
