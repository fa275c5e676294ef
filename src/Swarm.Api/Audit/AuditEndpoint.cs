using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Operations.Monitoring;
using Swarm.Model;
using Swarm.Security.Audit;

namespace Swarm.Api.Audit;

/// <summary>GET /audit, an extension of Docker's API. A manager reads the trails of all managers, and any other engine its own.</summary>
internal static class AuditEndpoint
{
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access, AuditTrail own, TimeProvider time) =>
        routes.MapGet("/audit", async context =>
        {
            var query = QueryOf(context, time.GetUtcNow());
            var nodes = await ReadAsync(context, query, access, own);
            var records = nodes.SelectMany(node =>
                node.Records.Select(one => new AuditEntry(one.Time, node.Node, one.Who, one.From, one.Action, one.Details, one.Result))
            );
            var list = new AuditList
            {
                Records = [.. records.OrderBy(record => record.Time).TakeLast(query.Limit)],
                Missing = [.. nodes.Where(node => node.Problem is not null).Select(Missing)],
            };
            await context.WriteJsonAsync(list, AutomationJson.Default.AuditList);
        });

    private static string Missing(NodeAudit node) => $"the records of {node.Node} are missing: {node.Problem}";

    private static async Task<IReadOnlyList<NodeAudit>> ReadAsync(
        HttpContext context,
        AuditQuery query,
        ManagerAccess access,
        AuditTrail own
    )
    {
        var node = context.QueryString("node");
        if (access.IsManager || node.Length > 0)
        {
            return await access.Tasks.Audit.ReadAsync(node, query, context.RequestAborted);
        }

        return [new NodeAudit(Environment.MachineName, own.Read(query))];
    }

    private static AuditQuery QueryOf(HttpContext context, DateTimeOffset now)
    {
        var limit = context.QueryInt("limit") ?? AuditQuery.DefaultLimit;
        if (limit is < 1 or > AuditQuery.MaxLimit)
        {
            throw EngineException.BadRequest($"invalid limit {limit}: use 1 to {AuditQuery.MaxLimit}, and --until for older records");
        }

        return new AuditQuery
        {
            Since = TimeOf("since"),
            Until = TimeOf("until"),
            Limit = (int)limit,
        };

        DateTimeOffset? TimeOf(string name) => context.QueryString(name) is { Length: > 0 } text ? TimeFilter.Parse(text, now) : null;
    }
}
