using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Load;
using Swarm.Manager.Logs;
using Swarm.Model;
using Swarm.Store;
using Swarm.Ui.Pages;
using Swarm.Ui.Streams;

namespace Swarm.Ui;

/// <summary>Answers the requests of a browser that has logged in.</summary>
/// <param name="home">The path below which all these pages are.</param>
internal sealed partial class UiRoutes(
    IObjectStore store,
    NodeTaskAccess tasks,
    string home,
    PageAudit audit,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>Whoever can create a config writes a report. The sandbox keeps it from the session, and from running scripts.</summary>
    private const string ReportPolicy = "sandbox; default-src 'none'; style-src 'unsafe-inline'";

    private readonly LivePage _live = new(store, tasks, time);
    private readonly TaskStreams _streams = new(store, tasks);

    /// <param name="path">The path without <c>home</c>.</param>
    /// <param name="end">Cancelled when the browser leaves, or its session ends.</param>
    internal Task RespondAsync(HttpContext context, string path, UiToken session, CancellationToken end)
    {
        var view = store.View;
        return path.Split('/') switch
        {
            [""] => ShowAsync(ClusterPages.Picture),
            ["nodes"] => ShowAsync(ClusterPages.Nodes),
            ["volumes"] => ShowAsync(ClusterPages.Volumes),
            ["sites"] => ShowAsync(ClusterPages.Sites),
            ["services"] => ShowAsync(ServicePages.List),
            ["services", var name] when view.Services.FindByName(name) is { } service => ShowAsync(ServicePages.Of(service)),
            ["logs", var id] when view.Services.Find(id) is not null => _streams.SendLogAsync(context.Response, id, end),
            ["shell", var id] when context.WebSockets.IsWebSocketRequest => RunShellAsync(context, id, session, end),
            ["shell", var id] when view.Tasks.Find(id) is { } task => ShowAsync(ServicePages.ShellOf(task)),
            ["reports"] => ShowAsync(ReportPages.List),
            ["reports", var name] when ReportPages.Find(view, name) is { } report => SendReportAsync(context.Response, report.Data),
            _ => ShowAsync(new Page("Not found", "none", _ => $"<p>The cluster has no {path}.</p>"), StatusCodes.Status404NotFound),
        };

        Task ShowAsync(Page page, int status = StatusCodes.Status200OK) =>
            EventStream.IsRequested(context.Request)
                ? _live.SendAsync(context.Response, page, end)
                : SendAsync(context.Response, Layout.Of(page, _live.Take(new ClusterLoad()), home), status);
    }

    internal static Task SendAsync(HttpResponse response, Html html, int status)
    {
        (response.StatusCode, response.ContentType) = (status, "text/html; charset=utf-8");
        return response.WriteAsync(html.ToString());
    }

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
