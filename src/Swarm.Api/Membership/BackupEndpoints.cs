using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Wire;
using Swarm.Manager.Operations.Backup;

namespace Swarm.Api.Membership;

/// <summary>
/// Extensions of Docker's API: POST /swarm/backup and /swarm/restore?dryRun=true. A backup contains the secrets, so it is
/// no GET, which read-only proxies of the API let through.
/// </summary>
internal static class BackupEndpoints
{
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        routes.MapPost("/swarm/backup", context => SaveAsync(context, access));
        routes.MapPost("/swarm/restore", context => RestoreAsync(context, access));
    }

    private static async Task SaveAsync(HttpContext context, ManagerAccess access)
    {
        var bytes = await access.Backups.SaveAsync(context.RequestAborted);
        context.Response.ContentType = "application/octet-stream";
        context.Response.ContentLength = bytes.Length;
        await context.Response.Body.WriteAsync(bytes, context.RequestAborted);
    }

    private static async Task RestoreAsync(HttpContext context, ManagerAccess access)
    {
        var (backups, dryRun) = (access.Backups, context.QueryParsedBool("dryRun"));
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = BackupControl.MaxSize;
        }

        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        var report = await backups.RestoreAsync(
            body.GetBuffer().AsMemory(0, (int)body.Length),
            dryRun,
            context.QueryParsedBool("content"),
            context.RequestAborted
        );
        await context.WriteJsonAsync(
            new RestoreResult
            {
                Services = report.Services,
                Networks = report.Networks,
                Secrets = report.Secrets,
                Configs = report.Configs,
                Warnings = report.Warnings,
                Awaited = report.Awaited,
            },
            AutomationJson.Default.RestoreResult
        );
    }
}
