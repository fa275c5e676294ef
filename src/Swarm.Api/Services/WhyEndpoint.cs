using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Manager.Control.Requests;

namespace Swarm.Api.Services;

/// <summary>GET /services/{id}/why, an extension of Docker's API.</summary>
internal static class WhyEndpoint
{
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access) =>
        routes.MapGet("/services/{id}/why", context => RespondAsync(context, access));

    private static async Task RespondAsync(HttpContext context, ManagerAccess access)
    {
        var view = await access.ReadAsync(context.RequestAborted);
        var all = await access.Plans.ExplainAsync(view, view.Service(context.RouteString("id")), context.RequestAborted);
        IReadOnlyList<TaskExplanation> explanations =
        [
            .. from found in all select new TaskExplanation(found.Tasks, found.Node, found.Text, found.Lacks, found.Remedies),
        ];
        await context.WriteJsonAsync(explanations, ExplanationJson.Default.IReadOnlyListTaskExplanation);
    }
}
