using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Swarm.Manager.Operations.Exec;
using Swarm.Manager.Operations.Logs;
using Swarm.Model;
using Swarm.Store;
using Swarm.Ui.Pages;

namespace Swarm.Ui.Streams;

/// <summary>Connects a browser to the logs and shells of tasks.</summary>
internal sealed class TaskStreams(IObjectStore store, NodeTaskAccess tasks)
{
    /// <summary>The length of an RFC 3339 time up to its seconds.</summary>
    private const int TimeLength = 19;

    private static readonly TaskExecCommand Shell = new()
    {
        Arguments = ["sh"],
        Env = ["TERM=xterm"],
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
            search == "" ? ServicePages.Tail : ServicePages.SearchedTail
        );
        List<string> missing = [];
        await foreach (var line in tasks.Logs.OfServiceAsync(serviceId, options, missing.Add, cancellation))
        {
            var name = SourceOf(line.Task, store.View.Nodes.Find(line.Task.NodeId));
            var time = Encoding.ASCII.GetString(line.TimeText.Span[..Math.Min(TimeLength, line.TimeText.Length)]).Replace('T', ' ');
            var text = $"{time} {name} | {TerminalText.Visible(Encoding.UTF8.GetString(line.Text.Span))}";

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

    /// <summary>Runs a shell until the browser leaves, which it does when it has got the shell's end.</summary>
    internal async Task RunShellAsync(WebSocket socket, string taskId, CancellationToken cancellation)
    {
        using var left = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await using var terminal = new ShellConnection(socket);
        TaskExec exec = null!;
        if (await Refusals.OfAsync(async () => exec = await tasks.Execs.CreateAsync(taskId, Shell, left.Token)) is { } refusal)
        {
            await terminal.EndAsync(refusal, left.Token);
            await terminal.SendAsync(left.Token);
            return;
        }

        await Task.WhenAll(RunAsync(), terminal.SendAsync(left.Token), ReceiveAsync());

        async Task RunAsync()
        {
            var end = "the shell has failed";
            try
            {
                end = await Refusals.OfAsync(() => exec.RunAsync(terminal, left.Token)) ?? $"exit status {exec.ExitCode}";
            }
            finally
            {
                await terminal.EndAsync(end, left.Token);
            }
        }

        async Task ReceiveAsync()
        {
            try
            {
                await terminal.ReceiveAsync(exec.Resize, left.Token);
            }
            finally
            {
                await left.CancelAsync();
            }
        }
    }
}
