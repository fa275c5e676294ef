using Swarm.Api.Wire;
using Swarm.Store;
using Swarm.Store.Inspection;

namespace Swarm.Api.Membership;

/// <summary>Converts the reports of replicas for the API and the web page.</summary>
public static class ConsensusMapping
{
    /// <inheritdoc cref="ReplicaInspection.AllAsync"/>
    public static async Task<IReadOnlyList<ConsensusState>> AskAllAsync(
        ReplicaInspection inspection,
        IObjectStore store,
        int entries,
        CancellationToken cancellation
    ) => [.. (await inspection.AllAsync(entries, cancellation)).Select(report => Of(report, store.View))];

    internal static ConsensusState Of(ReplicaReport report, StoreView view)
    {
        return new ConsensusState
        {
            NodeID = report.NodeId,
            State = report.Role.ToString().ToLowerInvariant(),
            Term = report.Term,
            LeaderID = report.LeaderId,
            IsLeader = report.Role == RaftRole.Leader,
            LastIndex = report.LastIndex,
            CommitIndex = report.CommitIndex,
            AppliedIndex = report.AppliedIndex,
            Voters = report.Voters.ToDictionary(id => id, NameOf),
            Entries = [.. report.Entries.Select(entry => new ConsensusEntry(entry.Index, entry.Term, entry.Text))],
            Elections =
            [
                .. report.Elections.Select(election => new ConsensusElection(
                    election.At,
                    election.Term,
                    election.Candidate,
                    election.Outcome.ToString().ToLowerInvariant(),
                    $"{election.ResultText(NameOf)} {election.ReasonText(NameOf)}"
                )),
            ],
        };

        string NameOf(string id) => NodeNames.Of(view, id);
    }
}
