using Swarm.Images.Events;
using Swarm.Store;
using Swarm.Store.Consensus.Raft;
using Swarm.Store.Inspection;

namespace Swarm.Daemon.Managers;

/// <summary>Publishes each election that this manager knows of as an event of its candidate.</summary>
internal sealed class ElectionEvents(IObjectStore store, ReplicaInspection inspection, EventBus events)
{
    public async Task RunAsync(CancellationToken cancellation)
    {
        inspection.ElectionEnded += Publish;
        try
        {
            await inspection.FollowElectionsAsync(cancellation);
        }
        finally
        {
            inspection.ElectionEnded -= Publish;
        }
    }

    private void Publish(Election election)
    {
        var attributes = new Dictionary<string, string>
        {
            ["name"] = NameOf(election.Candidate),
            ["term"] = FormattableString.Invariant($"{election.Term}"),
            ["outcome"] = election.Outcome.ToString().ToLowerInvariant(),
            ["votes"] = election.ResultText(NameOf),
            ["reason"] = election.ReasonText(NameOf),
        };
        events.Publish("node", "election", election.Candidate, attributes, EventGap.Scope);
    }

    private string NameOf(string id) => NodeNames.Of(store.View, id);
}
