using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Store.Inspection;
using Swarm.Store.Replication;

namespace Swarm.Api.Membership;

/// <summary>
/// GET /swarm/consensus, an extension of Docker's API: the state of this manager's replica, without asking other managers.
/// Two managers with the same AppliedIndex and different digests have diverged. A digest taken while an entry is being
/// applied may cover a part of it, so repeat the query before drawing conclusions. /managers adds the replicas of the others.
/// </summary>
internal static class ConsensusEndpoint
{
    public static void Map(IEndpointRouteBuilder routes, INodeLifecycle node, ManagerAccess access)
    {
        routes.MapGet("/swarm/consensus", context => OwnAsync(context, node, access));
        routes.MapGet("/swarm/consensus/managers", context => AllAsync(context, node, access));
    }

    private static Task OwnAsync(HttpContext context, INodeLifecycle node, ManagerAccess access)
    {
        var (withDigest, entries) = (context.QueryParsedBool("digest"), EntriesOf(context));
        var store = access.Store;
        var leadership = store.Leadership;
        var view = store.View;
        var details = node.Inspection is { } inspection ? ConsensusMapping.Of(inspection.Own(entries), view) : new ConsensusState();
        return context.WriteJsonAsync(
            details with
            {
                NodeID = node.State.NodeId,
                Lineage = view.Cluster is { } cluster ? $"{cluster.Id}/{cluster.Recoveries}" : null,
                Term = leadership.Term,
                LeaderID = leadership.LeaderId ?? "",
                IsLeader = leadership.IsLeader,
                AppliedIndex = withDigest ? view.Index : Math.Max(view.Index, details.AppliedIndex),
                Digest = withDigest ? StoreDigest.Of(view) : null,
            },
            SwarmJson.Default.ConsensusState
        );
    }

    private static async Task AllAsync(HttpContext context, INodeLifecycle node, ManagerAccess access)
    {
        var entries = EntriesOf(context);
        var inspection = node.Inspection ?? throw new EngineException(503, ManagerAccess.NoManagerText(node.State));
        var states = await ConsensusMapping.AskAllAsync(inspection, access.Store, entries, context.RequestAborted);
        await context.WriteJsonAsync(states, SwarmJson.Default.IReadOnlyListConsensusState);
    }

    private static int EntriesOf(HttpContext context)
    {
        var entries = context.QueryInt("entries") ?? 0;
        if (entries is < 0 or > ReplicaInspection.MaxEntries)
        {
            throw EngineException.BadRequest($"the number of entries must be 0 to {ReplicaInspection.MaxEntries}, not {entries}");
        }

        return (int)entries;
    }
}
