using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Engine.Containers;
using Swarm.Engine.Events;
using Swarm.Images;
using Swarm.Images.Events;

namespace Swarm.Api.Events;

/// <summary>GET /events: recorded events since a given time, followed by live events.</summary>
internal static class EventEndpoints
{
    private static readonly string[] Objects =
    [
        "container",
        "image",
        "volume",
        "network",
        "daemon",
        "plugin",
        "service",
        "node",
        "secret",
        "config",
        "task",
    ];

    private static readonly TimeSpan MaxTimer = TimeSpan.FromDays(49);

    public static void Map(IEndpointRouteBuilder routes, EventBus events, TimeProvider time) =>
        routes.MapGet("/events", context => StreamAsync(context, events, time));

    private static async Task StreamAsync(HttpContext context, EventBus events, TimeProvider time)
    {
        var filters = Filters.Read(context, ["type", "event", "label", "scope", "action", .. Objects]);
        var since = PruneUntil.OfQuery(context, "since", time.GetUtcNow());
        var until = PruneUntil.OfQuery(context, "until", time.GetUtcNow());
        if (since > until)
        {
            throw EngineException.BadRequest(
                $"`since` time ({context.QueryString("since")}) cannot be after `until` time ({context.QueryString("until")})"
            );
        }

        using var subscription = events.Subscribe();
        using var timeout = new CancellationTokenSource(Until(until, time), time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, timeout.Token);
        var lines = await JsonLines.StartAsync(context);
        foreach (
            var past in subscription.Recent.Where(e =>
                (since is not null || until is not null)
                && (since is null || At(e) >= since)
                && (until is null || At(e) <= until)
                && Matches(filters, e)
            )
        )
        {
            await lines.WriteAsync(past, EngineJson.Default.EngineEvent);
        }

        try
        {
            await foreach (var live in subscription.Live.ReadAllAsync(end.Token))
            {
                if (EventGap.Is(live) && MayMatchMissedEvents(filters))
                {
                    // Only a broken connection tells the client that the stream is incomplete.
                    context.Abort();
                    return;
                }

                if (Matches(filters, live))
                {
                    await lines.WriteAsync(live, EngineJson.Default.EngineEvent);
                }
            }
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            // The time of `until` has been reached.
        }
    }

    private static bool MayMatchMissedEvents(Filters filters) =>
        filters.Exact("scope", EventGap.Scope)
        && EventGap.Actions.Any(action => filters.Exact("event", action) && filters.Exact("action", action))
        && EventGap.Types.Any(type => filters.Exact("type", type) && Objects.Where(filters.Has).All(named => named == type));

    private static bool Matches(Filters filters, EngineEvent message) =>
        filters.Exact("type", message.Type)
        && (
            !filters.Has("event")
            || filters["event"].Any(e => message.Action == e || message.Action.StartsWith(e + ":", StringComparison.Ordinal))
        )
        && filters.Exact("action", message.Action)
        && filters.Exact("scope", message.Scope)
        && filters.ExactLabels("label", message.Actor.Attributes)
        && Objects
            .Where(filters.Has)
            .All(o =>
                message.Type == o
                    ? filters[o].Any(v => IsActor(v, message))
                    : message.Type == "container"
                        && o == "image"
                        && filters[o].Any(i => message.From == i || message.From == i + ":latest" || message.From + ":latest" == i)
            );

    /// <summary>Matches a prefix of the id or the name. The name of an image must match completely.</summary>
    private static bool IsActor(string reference, EngineEvent message)
    {
        var name = message.Actor.Attributes.GetValueOrDefault("name") ?? "";
        return message.Actor.ID.StartsWith(reference, StringComparison.Ordinal)
            || (
                message.Type == "image"
                    ? name == reference || name == reference + ":latest"
                    : name.StartsWith(reference, StringComparison.Ordinal)
            );
    }

    private static DateTimeOffset At(EngineEvent message) =>
        DateTimeOffset.UnixEpoch.AddTicks(message.TimeNano / TimeSpan.NanosecondsPerTick);

    /// <summary>Returns the time left. A time beyond the range of a timer counts as infinite.</summary>
    private static TimeSpan Until(DateTimeOffset? moment, TimeProvider time) =>
        moment is not { } end || end - time.GetUtcNow() > MaxTimer ? Timeout.InfiniteTimeSpan
        : end > time.GetUtcNow() ? end - time.GetUtcNow()
        : TimeSpan.Zero;
}
