using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Engine;
using Swarm.Manager.Control;
using Swarm.Manager.Requests;
using Swarm.Manager.Rollout;

namespace Swarm.Api.Services;

/// <summary>The history of a service, the return to one of its revisions, and the promotion of canaries. Docker's API lacks them.</summary>
internal static class RevisionEndpoints
{
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        routes.MapGet("/services/{id}/history", context => HistoryAsync(context, access));
        routes.MapPost("/services/{id}/rollback", context => RollBackAsync(context, access));
        routes.MapPost("/services/{id}/promote", context => PromoteAsync(context, access));
    }

    /// <summary>Returns the revisions, oldest first.</summary>
    internal static IReadOnlyList<ServiceRevision> HistoryOf(Store.StoreView view, Model.Service service)
    {
        var history = OlderServices.Adopted(service).History;
        return
        [
            .. history.Revisions.Select(revision => new ServiceRevision
            {
                Revision = revision.Number,
                CreatedAt = view.TimeOfDay(revision.CreatedAt).UtcDateTime,
                Author = revision.Author,
                Changes = revision.Changes.Split(' ', StringSplitOptions.RemoveEmptyEntries),
                Outcome = service.Job is null ? OutcomeOf(revision.State) : "",
                Current = revision.Number == history.Current,
                RollbackTarget = revision.Number == history.Previous && service.Job is null,
            }),
        ];
    }

    /// <summary>Refuses a rollback that cannot restore the files of a project.</summary>
    internal static async Task CheckFilesAsync(HttpContext context, ManagerAccess access, int? revision)
    {
        var service = OlderServices.Adopted((await access.ReadAsync(context.RequestAborted)).Service(context.RouteString("id")));
        var target = RollbackTarget.Of(service, revision);
        if (Model.ProjectLabels.AreIn(target.Task))
        {
            await access.Tasks.Paths.CheckRollbackAsync(service, target, context.RequestAborted);
        }
    }

    private static string OutcomeOf(Model.RevisionState state) =>
        state switch
        {
            Model.RevisionState.Stable => "stable",
            Model.RevisionState.Failed => "failed",
            _ => "on trial",
        };

    private static async Task HistoryAsync(HttpContext context, ManagerAccess access)
    {
        var view = await access.ReadAsync(context.RequestAborted);
        await context.WriteJsonAsync(
            HistoryOf(view, view.Service(context.RouteString("id"))),
            SwarmJson.Default.IReadOnlyListServiceRevision
        );
    }

    private static async Task RollBackAsync(HttpContext context, ManagerAccess access)
    {
        var text = context.QueryString("revision");
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var revision))
        {
            throw EngineException.BadRequest($"invalid revision '{text}': not a number of the service's history");
        }

        await CheckFilesAsync(context, access, revision);
        await access.Services.RollbackAsync(context.RouteString("id"), context.QueryVersion("service"), revision, context.RequestAborted);
        await context.WriteJsonAsync(new ServiceUpdateResponse(), SwarmJson.Default.ServiceUpdateResponse);
    }

    private static async Task PromoteAsync(HttpContext context, ManagerAccess access)
    {
        await access.Services.PromoteAsync(context.RouteString("id"), context.QueryVersion("service"), context.RequestAborted);
        await context.WriteJsonAsync(new ServiceUpdateResponse(), SwarmJson.Default.ServiceUpdateResponse);
    }
}
