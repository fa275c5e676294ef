using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.Api.Containers;

/// <summary>
/// The /containers endpoints for the container lifecycle. <see cref="ContainerStreamEndpoints"/> has the streams.
/// </summary>
internal static class ContainerEndpoints
{
    /// <summary>Maximum length of a body that counts as empty, in bytes: "null" plus whitespace.</summary>
    private const int MaxEmptyBody = 7;

    public static void Map(IEndpointRouteBuilder routes, ContainerEngine engine, ExecEngine execs)
    {
        routes.MapGet("/containers/json", context => ListAsync(context, engine));
        routes.MapPost("/containers/create", context => CreateAsync(context, engine));
        routes.MapPost("/containers/prune", context => PruneAsync(context, engine));
        routes.MapGet("/containers/{id}/json", context => InspectAsync(context, engine, execs, GetContainer(context, engine)));
        routes.MapGet("/containers/{id}/{alias}/json", context =>
            InspectAsync(context, engine, execs, engine.Networking.Linked(context.RouteString("id"), context.RouteString("alias")))
        );
        routes.MapGet("/containers/{id}/top", context => TopAsync(context, engine));
        routes.MapPost("/containers/{id}/start", context => StartAsync(context, engine));
        routes.MapPost("/containers/{id}/stop", context => StopAsync(context, engine));
        routes.MapPost("/containers/{id}/restart", context => RestartAsync(context, engine));
        routes.MapPost("/containers/{id}/kill", context => KillAsync(context, engine));
        routes.MapPost("/containers/{id}/pause", context => ActAsync(context, engine, engine.Freezer.PauseAsync));
        routes.MapPost("/containers/{id}/unpause", context => ActAsync(context, engine, engine.Freezer.UnpauseAsync));
        routes.MapPost("/containers/{id}/rename", context =>
            ActAsync(context, engine, (c, _) => engine.RenameAsync(c, context.QueryString("name")))
        );
        routes.MapPost("/containers/{id}/wait", context => WaitAsync(context, engine));
        routes.MapDelete("/containers/{id}", context => RemoveAsync(context, engine));
        routes.MapDelete("/containers/{id}/{alias}", context => RemoveLinkAsync(context, engine));
        routes.MapPost("/containers/{id}/update", context => UpdateAsync(context, engine));
        routes.MapGet("/containers/{id}/stats", context => StatsEndpoint.HandleAsync(context, engine));
    }

    private static Task ListAsync(HttpContext context, ContainerEngine engine)
    {
        var filters = Filters.Read(
            context,
            "id",
            "name",
            "label",
            "status",
            "exited",
            "ancestor",
            "volume",
            "network",
            "before",
            "since",
            "health",
            "publish",
            "expose",
            "is-task",
            "isolation"
        );
        var filter = ContainerFilter.Of(filters, engine);
        var limit = context.QueryInt("limit") ?? 0;
        var all = context.QueryBool("all") || limit > 0 || filters.Has("status");
        var summaries = engine.Summaries(
            c => (all || c.State.IsRunning || c.State.Status == ContainerStatus.Restarting) && filter(c),
            limit > 0 ? (int)Math.Min(limit, int.MaxValue) : int.MaxValue,
            context.QueryBool("size")
        );
        return context.WriteJsonAsync(
            LegacyClients.Adapt(summaries, context.ApiVersion()),
            EngineJson.Default.IReadOnlyListContainerSummary
        );
    }

    private static async Task CreateAsync(HttpContext context, ContainerEngine engine)
    {
        var request = await context.ReadJsonAsync(EngineJson.Default.ContainerCreateRequest);
        if (
            request is null
            || request == new ContainerCreateRequest { HostConfig = request.HostConfig, NetworkingConfig = request.NetworkingConfig }
        )
        {
            throw EngineException.BadRequest("config cannot be empty in order to create a container");
        }

        var platform = context.QueryString("platform") is { Length: > 0 } value ? ImagePlatform.Parse(value) : null;
        List<string> warnings = [];
        request = LegacyClients.Adapt(request, context.ApiVersion());
        var container = await engine.CreateAsync(context.QueryString("name"), request, context.RequestAborted, warnings, platform);
        await context.WriteJsonAsync(
            new ContainerCreated(container.Id, warnings),
            EngineJson.Default.ContainerCreated,
            StatusCodes.Status201Created
        );
    }

    private static Task InspectAsync(HttpContext context, ContainerEngine engine, ExecEngine execs, Container container) =>
        context.WriteJsonAsync(
            LegacyClients.Adapt(engine.Inspect(container, execs.IdsOf(container), context.QueryBool("size")), context.ApiVersion()),
            EngineJson.Default.ContainerInspect
        );

    private static async Task TopAsync(HttpContext context, ContainerEngine engine)
    {
        var top = await engine.Processes.TopAsync(GetContainer(context, engine), context.QueryString("ps_args"), context.RequestAborted);
        await context.WriteJsonAsync(top, EngineJson.Default.ContainerTop);
    }

    private static async Task UpdateAsync(HttpContext context, ContainerEngine engine)
    {
        var change = await context.ReadJsonAsync(EngineJson.Default.HostConfig) ?? new HostConfig();
        change = LegacyClients.Adapt(change, context.ApiVersion());
        var warnings = await engine.UpdateAsync(GetContainer(context, engine), change, context.RequestAborted);
        await context.WriteJsonAsync(new ContainerUpdated(warnings), EngineJson.Default.ContainerUpdated);
    }

    private static async Task StartAsync(HttpContext context, ContainerEngine engine)
    {
        // Before API 1.24, a start request could carry a host configuration. It is rejected, so that no client believes it takes effect.
        if (context.Request.ContentLength > MaxEmptyBody || context.Request.Headers.TransferEncoding.Count > 0)
        {
            throw EngineException.BadRequest(
                "starting container with non-empty request body was deprecated since API v1.22 and removed in v1.24"
            );
        }

        var started = await engine.Lifecycle.StartAsync(GetContainer(context, engine), context.RequestAborted);
        await context.SendEmptyAsync(started ? StatusCodes.Status204NoContent : StatusCodes.Status304NotModified);
    }

    /// <summary>Stops, restarts and removals continue if the client disconnects, as in Docker.</summary>
    private static async Task StopAsync(HttpContext context, ContainerEngine engine)
    {
        var stopped = await engine.Lifecycle.StopAsync(
            GetContainer(context, engine),
            (int?)context.QueryInt("t"),
            context.QueryString("signal"),
            CancellationToken.None
        );
        await context.SendEmptyAsync(stopped ? StatusCodes.Status204NoContent : StatusCodes.Status304NotModified);
    }

    private static Task RestartAsync(HttpContext context, ContainerEngine engine) =>
        ActAsync(context, engine, (c, _) =>
            engine.Lifecycle.RestartAsync(c, (int?)context.QueryInt("t"), context.QueryString("signal"), CancellationToken.None)
        );

    private static Task KillAsync(HttpContext context, ContainerEngine engine) =>
        ActAsync(context, engine, (c, cancellation) =>
            engine.Lifecycle.KillAsync(c, context.QueryString("signal"), context.RouteString("id"), cancellation)
        );

    private static Task RemoveAsync(HttpContext context, ContainerEngine engine)
    {
        if (context.QueryBool("link"))
        {
            throw EngineException.BadRequest($"bad parameter: \"{context.RouteString("id")}\" is not a link; use CONTAINER/ALIAS");
        }

        return ActAsync(context, engine, (c, _) =>
            engine.RemoveAsync(c, context.QueryBool("force"), context.QueryBool("v"), CancellationToken.None)
        );
    }

    /// <summary>Handles <c>docker rm --link CONTAINER/ALIAS</c>.</summary>
    private static Task RemoveLinkAsync(HttpContext context, ContainerEngine engine) =>
        context.QueryBool("link")
            ? ActAsync(context, engine, (c, _) => engine.Networking.RemoveLinkAsync(c, context.RouteString("alias")))
            : throw EngineException.NotFound($"No such container: {context.RouteString("id")}/{context.RouteString("alias")}");

    private static async Task WaitAsync(HttpContext context, ContainerEngine engine)
    {
        var waiting = ContainerEngine.WaitAsync(
            GetContainer(context, engine),
            context.QueryString("condition") switch
            {
                "" or "not-running" => WaitCondition.NotRunning,
                "next-exit" => WaitCondition.NextExit,
                "removed" => WaitCondition.Removed,
                var other => throw EngineException.BadRequest($"invalid condition: \"{other}\""),
            }
        );

        // Clients start the container only after they have received the response headers, so these are sent before the container exits.
        var lines = await JsonLines.StartAsync(context);
        var state = await waiting.WaitAsync(context.RequestAborted);

        // The start request has already reported a failed start. An error here would make the CLI print it twice.
        await lines.WriteAsync(new ContainerWaited(state.ExitCode, Error: null), EngineJson.Default.ContainerWaited);
    }

    private static async Task PruneAsync(HttpContext context, ContainerEngine engine)
    {
        var filters = Filters.Read(context, "label", "label!", "until");
        var until = PruneUntil.Of(filters, engine.Now);
        var (removed, freed) = await engine.PruneAsync(
            c =>
                filters.ExactLabels("label", c.Record.Config.Labels ?? [])
                && filters.WithoutLabels("label!", c.Record.Config.Labels ?? [])
                && (until is null || c.Record.Created < until),
            context.RequestAborted
        );
        await context.WriteJsonAsync(new ContainersPruned(removed, freed), EngineJson.Default.ContainersPruned);
    }

    private static async Task ActAsync(HttpContext context, ContainerEngine engine, Func<Container, CancellationToken, Task> action)
    {
        await action(GetContainer(context, engine), context.RequestAborted);
        await context.SendEmptyAsync();
    }

    /// <summary>Returns the container in the route.</summary>
    /// <exception cref="EngineException">404: there is no such container.</exception>
    internal static Container GetContainer(HttpContext context, ContainerEngine engine) => engine.Get(context.RouteString("id"));

    /// <summary>Reads a terminal dimension. Docker accepts 32 bits, the kernel has 16.</summary>
    /// <param name="name">"h" or "w".</param>
    /// <exception cref="EngineException">400: the value is not a 32-bit number.</exception>
    public static ushort Size(HttpContext context, string name)
    {
        var text = context.QueryString(name);
        if (uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var size))
        {
            return (ushort)Math.Min(size, ushort.MaxValue);
        }

        var digits = text.AsSpan().TrimStart('-');
        var why = digits.IsEmpty || digits.ContainsAnyExceptInRange('0', '9') ? "invalid syntax" : "value out of range";
        throw EngineException.BadRequest($"invalid resize {(name == "h" ? "height" : "width")} \"{text}\": {why}");
    }
}
