using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;
using Swarm.Images;

namespace Swarm.Api.Images;

/// <summary>
/// Runs an operation and streams its progress. An error before the first line sets the HTTP status; a later one becomes a line.
/// </summary>
internal static class ProgressStream
{
    /// <summary>
    /// Maximum number of lines that are queued for a slow client. When the queue is full, the oldest lines are dropped.
    /// Errors are never queued.
    /// </summary>
    private const int MaxQueuedLines = 1024;

    /// <param name="work">The operation. It may report progress from any thread.</param>
    public static async Task RunAsync(HttpContext context, Func<Action<ProgressLine>, CancellationToken, Task> work)
    {
        var steps = Channel.CreateBounded<ProgressLine>(
            new BoundedChannelOptions(MaxQueuedLines) { FullMode = BoundedChannelFullMode.DropOldest, SingleReader = true }
        );
        var running = WorkAsync();
        JsonLines? lines = null;
        try
        {
            await foreach (var step in steps.Reader.ReadAllAsync(context.RequestAborted))
            {
                lines ??= await JsonLines.StartAsync(context);
                await lines.WriteAsync(step, ImageWireJson.Default.ProgressLine);
            }
        }
        finally
        {
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        try
        {
            await running;
        }
        catch (EngineException e) when (lines is not null)
        {
            await lines.WriteAsync(ProgressLine.Failure(e.Message), ImageWireJson.Default.ProgressLine);
        }

        async Task WorkAsync()
        {
            try
            {
                await work(step => steps.Writer.TryWrite(step), context.RequestAborted);
            }
            finally
            {
                steps.Writer.Complete();
            }
        }
    }
}
