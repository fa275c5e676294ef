using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;
using Swarm.Manager.Exec;
using Swarm.Manager.Logs;
using Swarm.Manager.Requests;
using Swarm.Model;
using Swarm.Store;
using Swarm.Ui.Pages;

namespace Swarm.Ui.Streams;

/// <summary>Connects a browser to the logs and shells of tasks.</summary>
internal sealed class TaskStreams(IObjectStore store, NodeTaskAccess tasks)
{
    /// <summary>Number of earlier lines of each task.</summary>
    private const int Tail = 100;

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

    internal async Task SendLogAsync(HttpResponse response, string serviceId, CancellationToken cancellation)
    {
        await EventStream.StartAsync(response, cancellation);
        var options = new TaskLogOptions(Stdout: true, Stderr: true, Follow: true, Since: null, Until: null, Tail);
        List<string> missing = [];
        await foreach (var line in tasks.Logs.OfServiceAsync(serviceId, options, missing.Add, cancellation))
        {
            var name = SourceOf(line.Task, store.View.Nodes.Find(line.Task.NodeId));
            await EventStream.SendAsync(response, $"{name} | {Encoding.UTF8.GetString(line.Text.Span).TrimEnd('\r', '\n')}", cancellation);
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
