using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Forecasts;
using Swarm.Manager.Operations.Logs;
using Swarm.Model;
using Swarm.Store;
using Swarm.Ui.Pages;
using Swarm.Ui.Streams;

namespace Swarm.Ui;

/// <summary>Answers the requests of a browser that has logged in.</summary>
internal sealed partial class UiRoutes(
    IObjectStore store,
    NodeTaskAccess tasks,
    LivePage live,
    PlanQueue plans,
    ActionForms? actions,
    PageAudit audit,
    ILogger logger
)
{
    /// <summary>Whoever can create a config writes a report. The sandbox keeps it from the session, and from running scripts.</summary>
    private const string ReportPolicy = "sandbox; default-src 'none'; style-src 'unsafe-inline'";

    private readonly TaskStreams _streams = new(store, tasks);

    /// <param name="path">The path below the visitor's home.</param>
    /// <param name="end">Cancelled when the browser leaves, or its session ends.</param>
    internal Task RespondAsync(HttpContext context, string path, Visitor visitor, CancellationToken end)
    {
        var (view, isReadOnly) = (store.View, visitor.Entrance.IsReadOnly);
        return path.Split('/') switch
        {
            ["shell" or "actions", ..] when isReadOnly => ShowAsync(
                Page.Saying("Not allowed", "This session has no actions and no shells."),
                StatusCodes.Status403Forbidden
            ),
            ["session"] => Task.CompletedTask, // scripts ask whether they still have one
            [""] => ShowAsync(ClusterPages.Picture),
            ["nodes"] => ShowAsync(ClusterPages.Nodes(isReadOnly)),
            ["raft"] => ShowAsync(RaftPage.Page),
            ["volumes"] => ShowAsync(ClusterPages.Volumes),
            ["data"] => ShowAsync(ClusterPages.Data),
            ["sites"] => ShowAsync(ClusterPages.Sites),
            ["services"] => ShowAsync(ServicePages.List),
            ["services", var name] when view.Services.FindByName(name) is { } service => ShowAsync(
                ServicePages.Of(service, plans, isReadOnly)
            ),
            ["logs", var id] when view.Services.Find(id) is not null => _streams.SendLogAsync(context, id, end),
            ["logs", _] => EventStream.EndForGood(context.Response),
            ["shell", var id] when context.WebSockets.IsWebSocketRequest => RunShellAsync(context, id, visitor.Session, end),
            ["shell", var id] when view.Tasks.Find(id) is { } task => ShowAsync(ServicePages.ShellOf(task)),
            ["actions", .. var rest] when actions is not null => actions.RespondAsync(context, rest, visitor, ShowAsync),
            ["stacks", var name] when view.HasStack(name) => ShowAsync(StackPages.Of(name, number: null, isReadOnly)),
            ["stacks", var name, var text] when view.HasStack(name) && int.TryParse(text, CultureInfo.InvariantCulture, out var number) =>
                ShowAsync(StackPages.Of(name, number, isReadOnly)),
            ["reports"] => ShowAsync(ReportPages.List),
            ["reports", var name] when ReportPages.Find(view, name) is { } report => SendReportAsync(context.Response, report.Data),
            var unknown => ShowAsync(Page.Saying("Not found", WhyNotFound(unknown)), StatusCodes.Status404NotFound),
        };

        async Task ShowAsync(Page page, int status = StatusCodes.Status200OK)
        {
            if (EventStream.IsRequested(context.Request))
            {
                await live.SendAsync(context, page, end);
                return;
            }

            var snapshot = await live.TakeAsync(context.Request, page, end);
            await SendAsync(context.Response, Layout.Of(page, snapshot, visitor.Entrance.Home, isReadOnly), status);
        }
    }

    internal static Task SendAsync(HttpResponse response, Html html, int status)
    {
        (response.StatusCode, response.ContentType) = (status, "text/html; charset=utf-8");
        return response.WriteAsync(html.ToString());
    }

    private static string WhyNotFound(string[] path) =>
        path switch
        {
            ["services", var name] => $"The cluster has no service {name}. It may have been removed.",
            ["stacks", var name] => $"The cluster has no stack {name}. It may have been removed.",
            ["reports", var name] => $"The cluster has no report {name}. It may have been removed.",
            ["shell", _] => "The cluster no longer has this task. The page of its service lists the present ones.",
            _ => "There is no page at this address.",
        };

    private static async Task SendReportAsync(HttpResponse response, byte[] report)
    {
        (response.Headers.ContentSecurityPolicy, response.ContentType) = (ReportPolicy, "text/html; charset=utf-8");
        await response.Body.WriteAsync(report);
    }

    private async Task RunShellAsync(HttpContext context, string taskId, UiToken session, CancellationToken end)
    {
        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        var task = store.View.Tasks.Find(taskId)?.Name ?? taskId;
        LogShell(task, context.Connection.RemoteIpAddress);
        audit.Add(context, session, "page shell", $"task={task}");
        await _streams.RunShellAsync(socket, taskId, end);
    }

    [LoggerMessage(8110, LogLevel.Information, "The web page opens a shell in task {Task} for {Address}")]
    private partial void LogShell(string? task, System.Net.IPAddress? address);
}
