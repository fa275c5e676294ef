using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Manager.Features.Cron;

namespace Swarm.Api.Services;

/// <summary>Extensions of Docker's API for services with a schedule (docs/reference/cron.md).</summary>
internal static class CronEndpoints
{
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        routes.MapGet("/cron", async context =>
        {
            var reports = await access.Cron.ListAsync(context.RequestAborted);
            await context.WriteJsonAsync<IReadOnlyList<CronInfo>>([.. reports.Select(Write)], AutomationJson.Default.IReadOnlyListCronInfo);
        });
        routes.MapGet("/services/{id}/cron", async context =>
        {
            var report = await access.Cron.InspectAsync(context.RouteString("id"), context.RequestAborted);
            await context.WriteJsonAsync(Write(report), AutomationJson.Default.CronInfo);
        });
        routes.MapPost("/services/{id}/cron/run", async context =>
        {
            var run = await access.Cron.RunAsync(context.RouteString("id"), context.RequestAborted);
            await context.WriteJsonAsync(Write(run, TimeZoneInfo.Utc), AutomationJson.Default.CronRunInfo);
        });
    }

    private static CronInfo Write(CronReport report)
    {
        var zone = report.Settings?.Zone ?? TimeZoneInfo.Utc;
        return new CronInfo
        {
            ServiceID = report.Service.Id,
            Name = report.Service.Spec.Annotations.Name,
            Schedule = report.Service.Spec.Annotations.Labels[Model.CronLabel.Name],
            TimeZone = zone.Id,
            Problem = report.Problem.Length > 0 ? report.Problem : null,
            Next = report.Next,
            Runs = [.. report.Runs.Select(run => Write(run, zone))],
        };
    }

    private static CronRunInfo Write(Model.CronRun run, TimeZoneInfo zone) =>
        new()
        {
            DueAt = TimeZoneInfo.ConvertTime(run.DueAt, zone),
            StartedAt = run.StartedAt is { } started ? TimeZoneInfo.ConvertTime(started, zone) : null,
            EndedAt = run.EndedAt is { } ended ? TimeZoneInfo.ConvertTime(ended, zone) : null,
            State = run.State.ToString().ToLowerInvariant(),
            Manual = run.IsManual,
            Message = run.Message.Length > 0 ? run.Message : null,
        };
}
