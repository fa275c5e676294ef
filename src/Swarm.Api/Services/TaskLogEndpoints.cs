using System.Buffers;
using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Images;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Operations.Logs;

namespace Swarm.Api.Services;

/// <summary>/services/{id}/logs and /tasks/{id}/logs, which merge the logs of all nodes.</summary>
internal static class TaskLogEndpoints
{
    /// <summary>Maximum size of a batch, in bytes. It is sent even if more lines are available.</summary>
    private const int MaxBatch = 256 * 1024;

    public static void Map(IEndpointRouteBuilder routes, ManagerAccess access, TimeProvider time)
    {
        routes.MapGet("/services/{id}/logs", async context =>
        {
            var (options, timestamps, details) = Read(context, time);
            var service = (await access.ReadAsync(context.RequestAborted)).Service(context.RouteString("id"));
            await WriteAsync(context, new TaskLogWriter(service.Spec.Task.Container.Tty, timestamps, details), missing =>
                access.Tasks.Logs.OfServiceAsync(service.Id, options, missing, context.RequestAborted)
            );
        });
        routes.MapGet("/tasks/{id}/logs", async context =>
        {
            var (options, timestamps, details) = Read(context, time);
            var task = (await access.ReadAsync(context.RequestAborted)).Task(context.RouteString("id"));
            await WriteAsync(context, new TaskLogWriter(task.Spec.Container.Tty, timestamps, details), missing =>
                access.Tasks.Logs.OfTaskAsync(task.Id, options, missing, context.RequestAborted)
            );
        });
    }

    private static async Task WriteAsync(
        HttpContext context,
        TaskLogWriter writer,
        Func<Action<string>, IAsyncEnumerable<TaskLogLine>> read
    )
    {
        List<string> missing = [];
        var lines = read(missing.Add);
        context.Response.ContentType = writer.IsRaw ? Hijack.RawStream : Hijack.MultiplexedStream;
        await context.Response.StartAsync(context.RequestAborted);
        await context.Response.BodyWriter.FlushAsync(context.RequestAborted);

        // The lines are collected in a separate buffer, because every write to the response takes a lock.
        var output = new ArrayBufferWriter<byte>();
        await using var all = lines.GetAsyncEnumerator(context.RequestAborted);
        while (true)
        {
            var next = all.MoveNextAsync();
            if (output.WrittenCount > 0 && (!next.IsCompleted || output.WrittenCount >= MaxBatch))
            {
                await SendAsync(context, output);
            }

            if (!await next)
            {
                break;
            }

            writer.Write(output, all.Current);
        }

        if (missing.Count > 0)
        {
            // The client prints this text and exits with an error.
            writer.WriteFailure(
                output,
                "Error grabbing logs: warning: incomplete log stream. some logs could not be retrieved for the following reasons: "
                    + string.Join(", ", missing)
                    + "\n"
            );
        }

        await SendAsync(context, output);
    }

    private static async Task SendAsync(HttpContext context, ArrayBufferWriter<byte> output)
    {
        await context.Response.BodyWriter.WriteAsync(output.WrittenMemory, context.RequestAborted);
        output.ResetWrittenCount();
    }

    private static (TaskLogOptions Options, bool Timestamps, bool Details) Read(HttpContext context, TimeProvider time)
    {
        var (stdout, stderr) = (context.QueryBool("stdout"), context.QueryBool("stderr"));
        if (!stdout && !stderr)
        {
            throw EngineException.BadRequest("Bad parameters: you must choose at least one stream");
        }

        var options = new TaskLogOptions(
            stdout,
            stderr,
            context.QueryBool("follow"),
            PruneUntil.OfQuery(context, "since", time.GetUtcNow()),
            PruneUntil.OfQuery(context, "until", time.GetUtcNow()),
            Tail(context)
        );
        return (options, context.QueryBool("timestamps"), context.QueryBool("details"));
    }

    private static int? Tail(HttpContext context)
    {
        var text = context.QueryString("tail");
        if (text is "" or "all")
        {
            return null;
        }

        if (!int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var count))
        {
            throw EngineException.BadRequest("tail value must be a positive integer or \"all\"");
        }

        return count >= 0 ? count : throw EngineException.BadRequest("negative tail values not supported");
    }
}
