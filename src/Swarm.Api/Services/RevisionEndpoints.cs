using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.History;
using Swarm.Manager.Migrations;

namespace Swarm.Api.Services;

/// <summary>The history of a service, the return to one of its revisions, and the promotion of canaries. Docker's API lacks them.</summary>
public static class RevisionEndpoints
{
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        routes.MapGet("/services/{id}/history", context => HistoryAsync(context, access));
        routes.MapGet("/services/{id}/rollback", context => PlanAsync(context, access));
        routes.MapPost("/services/{id}/rollback", context => ReturnAsync(context, access));
        routes.MapPost("/services/{id}/promote", context => PromoteAsync(context, access));
    }

    /// <summary>Returns the revisions, oldest first.</summary>
    public static IReadOnlyList<ServiceRevision> HistoryOf(Store.StoreView view, Model.Service service)
    {
        service = OlderServices.Adopted(service);
        var history = service.History;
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
                RollbackTarget = revision.Number == WayBack.RevisionOf(service) && service.Job is null,
                Image = RevisionArchive.SpecOf(service, revision.Number)?.Task.Container.Image,
                Rejected = revision.IsRejected,
            }),
        ];
    }

    /// <summary>Undoes the last request, as Docker does. With `lastChange`, it passes over requests that have changed nothing.</summary>
    internal static async Task<string[]?> ReturnToPreviousAsync(
        ManagerAccess access,
        string id,
        long version,
        bool lastChange,
        CancellationToken cancellation
    )
    {
        var service = (await access.ReadAsync(cancellation)).Service(id);
        if (lastChange || !WayBack.IsRepeated(service))
        {
            return await RollBackAsync(access, id, version, revision: null, cancellation);
        }

        await access.Services.KeepAsync(service.Id, version, cancellation);
        return [$"service {service.UniqueName} stays as it is, because its last update has changed nothing"];
    }

    /// <summary>Rolls the service back, and returns warnings about its target and the settings which that has changed.</summary>
    private static async Task<string[]?> RollBackAsync(
        ManagerAccess access,
        string id,
        long version,
        int? revision,
        CancellationToken cancellation
    )
    {
        var plan = await CheckAsync(access, id, revision, cancellation);
        await access.Services.RollbackAsync(plan.Service.Id, version, revision, cancellation);
        return plan.Warnings.ToArray() is [_, ..] warnings ? warnings : null;
    }

    private static async Task<RollbackPlan> CheckAsync(ManagerAccess access, string id, int? revision, CancellationToken cancellation)
    {
        var view = await access.ReadAsync(cancellation);
        var plan = RollbackPlan.Of(view.Service(id), revision);
        await plan.CheckAsync(view, () => access.Tasks.Paths, cancellation);
        return plan;
    }

    private static int RevisionIn(HttpContext context)
    {
        var text = context.QueryString("revision");
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var revision))
        {
            throw EngineException.BadRequest($"invalid revision '{text}': not a number of the service's history");
        }

        return revision;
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

    private static async Task PlanAsync(HttpContext context, ManagerAccess access)
    {
        int? revision = context.QueryString("revision") == "" ? null : RevisionIn(context);
        var rollback = await CheckAsync(access, context.RouteString("id"), revision, context.RequestAborted);
        var plan = new ServiceRollbackPlan
        {
            Revision = rollback.Target.Revision,
            Image = rollback.Target.Spec.Task.Container.Image,
            Changes = [.. rollback.Changes],
        };
        await context.WriteJsonAsync(plan, SwarmJson.Default.ServiceRollbackPlan);
    }

    private static async Task ReturnAsync(HttpContext context, ManagerAccess access)
    {
        var (revision, version) = (RevisionIn(context), context.QueryVersion("service"));
        var warnings = await RollBackAsync(access, context.RouteString("id"), version, revision, context.RequestAborted);
        await context.WriteJsonAsync(new ServiceUpdateResponse { Warnings = warnings }, SwarmJson.Default.ServiceUpdateResponse);
    }

    private static async Task PromoteAsync(HttpContext context, ManagerAccess access)
    {
        await access.Services.PromoteAsync(context.RouteString("id"), context.QueryVersion("service"), context.RequestAborted);
        await context.WriteJsonAsync(new ServiceUpdateResponse(), SwarmJson.Default.ServiceUpdateResponse);
    }
}
