using System.Text;
using Swarm.Api.Client;
using Swarm.Api.Wire;

namespace Swarm.Cli.Services;

/// <summary>Shows the last lines of a failed task with secrets, which its status lacks. Only a terminal gets them.</summary>
internal static class WithheldOutput
{
    private const string Lines = "3";

    /// <summary>A node that does not answer must not hold up the wait.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    internal static async Task ShowAsync(Session session, TaskInspect task, CancellationToken cancellation)
    {
        if (session.IsDocker || !session.Streams.IsTerminal || task is not { Status.Output: not null, Spec.ContainerSpec.Secrets: [_, ..] })
        {
            return;
        }

        using var timeout = new CancellationTokenSource(Timeout, session.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            await foreach (
                var frame in session.Engine.LogsAsync(LogSource.Task, task.ID, follow: false, timestamps: false, Lines, either.Token)
            )
            {
                foreach (var line in Encoding.UTF8.GetString(frame.Payload.Span).Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries))
                {
                    await session.Out.WriteLineAsync($"    {line}");
                }
            }
        }
        catch (Exception e)
            when (e is EngineClientException or EngineUnreachableException or IOException || timeout.IsCancellationRequested)
        {
            await session.Out.WriteLineAsync($"    (the log cannot be read: {e.Message})");
        }
    }
}
