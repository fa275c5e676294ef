using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Operations.Exec;
using Swarm.Manager.Operations.Logs;
using Swarm.Model;
using Swarm.Store;
using Swarm.Ui.Pages;

namespace Swarm.Ui.Streams;

/// <summary>Connects a browser to the logs and shells of tasks.</summary>
internal sealed class TaskStreams(IObjectStore store, NodeTaskAccess tasks)
{
    /// <summary>Number of earlier lines of each task that are shown, and that are searched.</summary>
    private const int Tail = 100,
        SearchedTail = 10_000;

    /// <summary>The length of an RFC 3339 time up to its seconds.</summary>
    private const int TimeLength = 19;

    /// <summary>The page shows plain lines, so programs must not move the cursor.</summary>
    private static readonly TaskExecCommand Shell = new()
    {
        Arguments = ["sh"],
        Env = ["TERM=dumb"],
        Tty = true,
        Stdin = true,
        EndsWithClient = true,
        Size = (24, 120),
    };

    /// <summary>Returns the prefix of a task's log lines, such as "[w2] web.1". A node that was removed has only its id.</summary>
    internal static string SourceOf(SwarmTask task, Node? node) =>
        $"[{node?.Description.Hostname ?? task.NodeId}] {ServicePages.NameOf(task)}";

    /// <summary>Sends the lines that contain the text of the parameter "search", in any case.</summary>
    internal async Task SendLogAsync(HttpContext context, string serviceId, CancellationToken cancellation)
    {
        var (response, search) = (context.Response, context.Request.Query["search"].ToString());
        await EventStream.StartAsync(response, cancellation);
        var options = new TaskLogOptions(
            Stdout: true,
            Stderr: true,
            Follow: true,
            Since: null,
            Until: null,
            search == "" ? Tail : SearchedTail
        );
        List<string> missing = [];
        await foreach (var line in tasks.Logs.OfServiceAsync(serviceId, options, missing.Add, cancellation))
        {
            var name = SourceOf(line.Task, store.View.Nodes.Find(line.Task.NodeId));
            var time = Encoding.ASCII.GetString(line.TimeText.Span[..Math.Min(TimeLength, line.TimeText.Length)]).Replace('T', ' ');
            var text = $"{time} {name} | {Encoding.UTF8.GetString(line.Text.Span).TrimEnd('\r', '\n')}";

            // A line without a time says that others are missing, which a search must not hide.
            if (time == "" || text.Contains(search, StringComparison.OrdinalIgnoreCase))
            {
                await EventStream.SendAsync(response, text, cancellation);
            }
        }

        foreach (var problem in missing)
        {
            await EventStream.SendAsync(response, problem, cancellation);
        }
    }

    internal async Task RunShellAsync(WebSocket socket, string taskId, CancellationToken cancellation)
    {
        await using var stream = new WebSocketConnection(socket);
        string end;
        try
        {
            var exec = await tasks.Execs.CreateAsync(taskId, Shell, cancellation);
            await exec.RunAsync(stream, cancellation);
            end = $"exit status {exec.ExitCode}";
        }
        catch (Exception e) when (e is ControlException or NoLeaderException)
        {
            end = e.Message;
        }

        await stream.WriteAsync(Encoding.UTF8.GetBytes($"\n[{end}]\n"), cancellation);
        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, cancellation);
    }
}
