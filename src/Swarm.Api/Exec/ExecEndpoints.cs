using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Containers;
using Swarm.Api.Http;
using Swarm.Engine.Containers;
using Swarm.Engine.Exec;
using Swarm.Engine.Shim;
using Swarm.Images;

namespace Swarm.Api.Exec;

/// <summary>/containers/{id}/exec and /exec.</summary>
internal static class ExecEndpoints
{
    /// <param name="time">Limits the wait for a client to read the response's head.</param>
    public static void Map(IEndpointRouteBuilder routes, ContainerEngine engine, ExecEngine execs, TimeProvider time)
    {
        routes.MapPost("/containers/{id}/exec", context => CreateAsync(context, engine, execs));
        routes.MapPost("/exec/{id}/start", context => StartAsync(context, execs, time));
        routes.MapPost("/exec/{id}/resize", context => ResizeAsync(context, execs));
        routes.MapGet("/exec/{id}/json", context =>
            context.WriteJsonAsync(execs.Inspect(execs.Get(context.RouteString("id"))), EngineJson.Default.ExecInspect)
        );
    }

    private static async Task CreateAsync(HttpContext context, ContainerEngine engine, ExecEngine execs)
    {
        var request = await context.ReadJsonAsync(EngineJson.Default.ExecCreateRequest) ?? new ExecCreateRequest();
        var container = ContainerEndpoints.GetContainer(context, engine);
        var exec = execs.Create(container, request, context.RouteString("id"));
        await context.WriteJsonAsync(new ExecCreated(exec.Id), EngineJson.Default.ExecCreated, StatusCodes.Status201Created);
    }

    private static async Task StartAsync(HttpContext context, ExecEngine execs, TimeProvider time)
    {
        var request = await context.ReadJsonAsync(EngineJson.Default.ExecStartRequest) ?? new ExecStartRequest();
        var exec = execs.Get(context.RouteString("id"));
        if (request.Detach)
        {
            // The start is completed even if the client disconnects.
            await execs.StartAsync(exec, request, CancellationToken.None);
            await context.SendEmptyAsync(StatusCodes.Status200OK);
            return;
        }

        // Docker reports a second start on the stream, and `compose watch` relies on that.
        if (!exec.IsClaimed)
        {
            execs.CheckStart(exec);
        }

        await context.HijackAsync(
            request.Tty ? Hijack.RawStream : Hijack.MultiplexedStream,
            (client, closed) => RunAsync(execs, exec, request, client, closed, context.ClientHungUp()),
            separateHead: time
        );
    }

    /// <summary>
    /// Reports a command that cannot be run on the stream, as Docker does. The client then asks for the exit code, 126 or 127.
    /// </summary>
    private static async Task RunAsync(
        ExecEngine execs,
        ExecProcess exec,
        ExecStartRequest request,
        Stream client,
        CancellationToken closed,
        CancellationToken hungUp
    )
    {
        AttachSession? session;
        try
        {
            session = await execs.StartAsync(exec, request, CancellationToken.None);
        }
        catch (EngineException e)
        {
            await StreamError.WriteAsync(client, request.Tty, ShimFrameKind.Stdout, e.Message, closed);
            return;
        }

        await session!.RunAsync(client, closed, hungUp);
    }

    private static async Task ResizeAsync(HttpContext context, ExecEngine execs)
    {
        var (rows, columns) = (ContainerEndpoints.Size(context, "h"), ContainerEndpoints.Size(context, "w"));
        await execs.ResizeAsync(execs.Get(context.RouteString("id")), rows, columns, context.RequestAborted);
        await context.SendEmptyAsync(StatusCodes.Status200OK);
    }
}
