using Swarm.Store;
using Swarm.Store.Consensus;

namespace Swarm.Manager.Membership;

/// <summary>Checks whether a majority of the managers stays reachable after a change.</summary>
internal static class Quorum
{
    /// <summary>
    /// Evaluates reachability as seen by the leader. Members of unknown reachability count as unreachable. The last
    /// voter can never be removed.
    /// </summary>
    internal static bool SurvivesWithout(IReadOnlyList<ConsensusMember> members, string nodeId, string self)
    {
        var rest = members.Where(member => member.Voter && member.NodeId != nodeId).ToList();
        var answering = rest.Count(member => member.NodeId == self || member.Reachable == true);
        return rest.Count > 0 && answering >= (rest.Count / 2) + 1;
    }

    /// <summary>Asks the others before a vote is taken away, because a manager that has just died still looks reachable.</summary>
    internal static async Task<bool> SurvivesWithoutAsync(IConsensus consensus, string nodeId, string self, CancellationToken cancellation)
    {
        return Survives(await consensus.ConfirmMembersAsync(Survives, cancellation));

        bool Survives(IReadOnlyList<ConsensusMember> members) => SurvivesWithout(members, nodeId, self);
    }
}
