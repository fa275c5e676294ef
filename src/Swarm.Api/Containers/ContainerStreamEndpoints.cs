using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Engine.Containers;
using Swarm.Engine.Logs;
using Swarm.Images;

namespace Swarm.Api.Containers;

/// <summary>/containers/{id}/resize and /containers/{id}/logs.</summary>
internal static class ContainerStreamEndpoints
{
    private const int MaxBatch = 256 * 1024;

    public static void Map(IEndpointRouteBuilder routes, ContainerEngine engine)
    {
        routes.MapPost("/containers/{id}/resize", context => ResizeAsync(context, engine));
        routes.MapGet("/containers/{id}/logs", context => LogsAsync(context, engine));
    }

    private static async Task ResizeAsync(HttpContext context, ContainerEngine engine)
    {
        var container = ContainerEndpoints.GetContainer(context, engine);
        await engine.Streams.ResizeAsync(
            container,
            ContainerEndpoints.Size(context, "h"),
            ContainerEndpoints.Size(context, "w"),
            context.RequestAborted
        );
        await context.SendEmptyAsync(StatusCodes.Status200OK);
    }

    private static async Task LogsAsync(HttpContext context, ContainerEngine engine)
    {
        var container = ContainerEndpoints.GetContainer(context, engine);
        var (stdout, stderr) = (context.QueryBool("stdout"), context.QueryBool("stderr"));
        if (!stdout && !stderr)
        {
            throw EngineException.BadRequest("Bad parameters: you must choose at least one stream");
        }

        if (container.Record.HostConfig.LogConfig?.Type == "none")
        {
            throw EngineException.NotImplemented("configured logging driver does not support reading");
        }

        var request = new LogRequest(
            stdout,
            stderr,
            context.QueryBool("follow"),
            context.QueryBool("timestamps"),
            PruneUntil.OfQuery(context, "since", engine.Now),
            PruneUntil.OfQuery(context, "until", engine.Now),
            Tail(context)
        );
        var tty = container.Record.Config.Tty;
        var details = context.QueryBool("details");
        context.Response.ContentType = tty ? Hijack.RawStream : Hijack.MultiplexedStream;
        await context.Response.StartAsync(context.RequestAborted);
        var output = context.Response.BodyWriter;
        await output.FlushAsync(context.RequestAborted);
        var unsent = 0;
        await using var lines = engine
            .Logs.Open(container)
            .ReadAsync(request, context.RequestAborted)
            .GetAsyncEnumerator(context.RequestAborted);
        while (true)
        {
            var next = lines.MoveNextAsync();

            // Stored lines are sent in large batches. Before the reader has to wait, the client gets everything read so far.
            if (unsent > 0 && (!next.IsCompleted || unsent >= MaxBatch))
            {
                await output.FlushAsync(context.RequestAborted);
                unsent = 0;
            }

            if (!await next)
            {
                break;
            }

            unsent += Write(output, details ? lines.Current.WithDetails() : lines.Current, tty, request.Timestamps);
        }

        await output.FlushAsync(context.RequestAborted);
    }

    private static int Write(System.IO.Pipelines.PipeWriter output, LogLine line, bool raw, bool timestamps)
    {
        var size = LogWriter.SizeOf(line, raw, timestamps);
        LogWriter.Write(output.GetSpan(size)[..size], line, raw, timestamps);
        output.Advance(size);
        return size;
    }

    private static int? Tail(HttpContext context) =>
        context.QueryString("tail") switch
        {
            "" or "all" => null,
            var text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : null,
        };
}
