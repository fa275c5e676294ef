using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Operations.Alerts;
using Swarm.Store;

namespace Swarm.Api.Alerts;

/// <summary>/swarm/alerts, an extension of Docker's API.</summary>
internal sealed class AlertEndpoints(ManagerAccess access, IWebProxy? proxy, TimeProvider time)
{
    private AlertControl Control => new(access.Store, time);

    internal void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/swarm/alerts", async context =>
            await context.WriteJsonAsync(ListOf(await access.Store.ReadAsync(context.RequestAborted)), AlertJson.Default.AlertList)
        );
        routes.MapPost(
            "/swarm/alerts/add",
            OnReceiver((name, body, token) => Control.AddAsync(name, body.Kind ?? "", body.URL ?? "", token))
        );
        routes.MapPost(
            "/swarm/alerts/test",
            OnReceiver((name, _, token) => Control.TestAsync(name, AlertSender.Through(proxy, time), token))
        );
        routes.MapPost("/swarm/alerts/remove", OnReceiver((name, _, token) => Control.RemoveAsync(name, token)));
        routes.MapPost("/swarm/alerts/mute", OnDuration((duration, token) => Control.MuteAsync(duration, token)));
        routes.MapPost("/swarm/alerts/backup-age", OnDuration((age, token) => Control.LimitBackupAgeAsync(age, token)));
    }

    private static RequestDelegate OnReceiver(Func<string, ReceiverRequest, CancellationToken, Task> serve) =>
        async context =>
        {
            if (await context.ReadJsonAsync(AlertJson.Default.ReceiverRequest) is not { Receiver: { } name } body)
            {
                throw EngineException.BadRequest("the request needs the name of a Receiver");
            }

            await serve(name, body, context.RequestAborted);
            context.Features.Get<RequestDetails>()?.Add("name", name);
            await context.SendEmptyAsync();
        };

    private static RequestDelegate OnDuration(Func<TimeSpan, CancellationToken, Task> serve) =>
        async context =>
        {
            if (await context.ReadJsonAsync(AlertJson.Default.AlertDuration) is not { Duration: { } nanoseconds })
            {
                throw EngineException.BadRequest("the request needs a Duration in nanoseconds");
            }

            await serve(TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick), context.RequestAborted);
            await context.SendEmptyAsync();
        };

    private AlertList ListOf(StoreView view)
    {
        var record = view.Alerting ?? new();
        var problems = view
            .Nodes.SelectMany(node => node.Status.Conditions)
            .Where(condition => condition.Topic == ClusterFailures.ReceiverTopic)
            .ToLookup(condition => condition.Subject, condition => condition.Message);
        var receivers = record.Receivers.Select(receiver => new ReceiverEntry(
            receiver.Name,
            AlertControl.NameOf(receiver.Kind),
            receiver.DeliveredAt,
            record.Alerts.Count(receiver.Lacks),
            problems[receiver.Name].FirstOrDefault()
        ));
        var open = record
            .Alerts.Where(alert => alert.IsOpen())
            .Select(alert => new OpenAlert(alert.Topic, alert.Subject, alert.Notice!.Text, alert.Notice.Remedy, alert.Notice.Since));
        var mutedUntil = record.MutedUntil > view.Now ? view.TimeOfDay(record.MutedUntil) : null;
        return new([.. receivers], [.. open], mutedUntil, view.Cluster!.MaxBackupAge.Ticks * TimeSpan.NanosecondsPerTick);
    }
}
