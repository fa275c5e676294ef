using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Updates;
using Swarm.Manager.Labels;

namespace Swarm.Api.Services;

/// <summary>Extensions of Docker's API for services that follow the tag of their image (docs/reference/automatic-updates.md).</summary>
internal static class AutoUpdateEndpoints
{
    private const string Bearer = "Bearer ";

    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        routes.MapGet("/autoupdates", context => ListAsync(context, access));
        routes.MapGet("/services/{id}/autoupdate", async context =>
        {
            var view = await access.ReadAsync(context.RequestAborted);
            var service = view.Service(context.RouteString("id"));
            await context.WriteJsonAsync(Write(view, service, access.Follower), AutomationJson.Default.AutoUpdateInfo);
        });
        routes.MapPost("/services/{id}/autoupdate/check", async context =>
        {
            var check = await access.Follower.CheckAsync(
                context.RouteString("id"),
                context.QueryParsedBool("force"),
                context.RequestAborted
            );
            await context.WriteJsonAsync(Write(check), AutomationJson.Default.TagCheckResult);
        });
        routes.MapPost("/services/{id}/autoupdate/token", async context =>
        {
            var token = await access.Follower.CreateHookAsync(context.RouteString("id"), context.RequestAborted);
            await context.WriteJsonAsync(token, SwarmJson.Default.String);
        });
        routes.MapDelete("/services/{id}/autoupdate/token", async context =>
        {
            await access.Follower.RemoveHookAsync(context.RouteString("id"), context.RequestAborted);
            await context.SendEmptyAsync();
        });
        routes.MapPost("/hooks/update/{id}", context => HookAsync(context, access));
    }

    private static async Task ListAsync(HttpContext context, ManagerAccess access)
    {
        var view = await access.ReadAsync(context.RequestAborted);
        var services = view.Services.Where(one => !one.PendingDelete && UpdateSettings.IsUsed(one.Spec));
        await context.WriteJsonAsync<IReadOnlyList<AutoUpdateInfo>>(
            [.. services.Select(one => Write(view, one, access.Follower))],
            AutomationJson.Default.IReadOnlyListAutoUpdateInfo
        );
    }

    /// <summary>Ignores the body, whose format depends on the caller. Some registries can send a token only in the URL.</summary>
    private static async Task HookAsync(HttpContext context, ManagerAccess access)
    {
        var header = context.Request.Headers.Authorization.ToString();
        var token = header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? header[Bearer.Length..] : context.QueryString("token");
        var check = await access.Follower.CallHookAsync(context.RouteString("id"), token, context.RequestAborted);
        await context.WriteJsonAsync(Write(check), AutomationJson.Default.TagCheckResult, UpdateHooks.StatusOf(check));
    }

    private static AutoUpdateInfo Write(Store.StoreView view, Model.Service service, ImageFollower follower) =>
        new()
        {
            ServiceID = service.Id,
            Name = service.Spec.Annotations.Name,
            Image = service.Spec.Task.Container.Image,
            Check = Write(follower.StateOf(service)),
            HasWebhook = service.ImageUpdates?.HookHash.Length > 0,
            History = [.. AutomaticDeployment.HistoryOf(view, service).Select(update => Write(view, update))],
        };

    private static TagCheckResult Write(TagCheck check) =>
        new()
        {
            Outcome = check.Outcome.ToString().ToLowerInvariant(),
            Image = check.Image.Length > 0 ? check.Image : null,
            Reason = check.Reason.Length > 0 ? check.Reason : null,
        };

    private static AutoUpdateEntry Write(Store.StoreView view, Model.ImageUpdate update) =>
        new()
        {
            From = update.From,
            To = update.To,
            StartedAt = view.TimeOfDay(update.StartedAt),
            EndedAt = view.TimeOfDay(update.EndedAt),
            State = update.State == Model.ImageUpdateState.RolledBack ? "rolled_back" : update.State.ToString().ToLowerInvariant(),
            Message = update.Message.Length > 0 ? update.Message : null,
        };
}
