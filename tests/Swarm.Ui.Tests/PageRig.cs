using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Control;
using Swarm.Manager.Forecasts;
using Swarm.Manager.Operations.Logs;
using Swarm.Manager.Operations.Ui;
using Swarm.Security.Audit;
using Swarm.Store;
using Swarm.Ui.Pages;
using Swarm.Ui.Streams;

namespace Swarm.Ui.Tests;

/// <summary>The page of a cluster without nodes, which answers requests without a connection.</summary>
internal sealed class PageRig
{
    private readonly UiGate _gate;

    internal PageRig()
    {
        var (audit, log) = (new PageAudit(AuditTrail.None, Time), NullLogger.Instance);
        (Store, Tokens) = (new MemoryStore(Time), new UiTokens(new byte[32], Time));
        Services = new ServiceControl(Store, new IdSource(new Random(1)), Time);
        var tasks = new NodeTaskAccess(Store, null!, Time);
        var actions = new ActionForms(Store, new Controls(Services, new NodeControl(Store)), tasks.Paths, Plans, audit);
        var live = new LivePage(Store, "a", new LeaderWatch(Store, Time), tasks, inspection: null, Time);
        _gate = new UiGate(
            [new(Tokens, false), new(Tokens.ForReaders(), true)],
            new SpentTokens(Store, "/nonexistent/logouts.json", Time, log),
            new UiRoutes(Store, tasks, live, Plans, actions, audit, log),
            audit,
            Time,
            log
        );
    }

    internal FakeTimeProvider Time { get; } = new();

    internal PlanQueue Plans { get; } = new();

    internal MemoryStore Store { get; }

    internal UiTokens Tokens { get; }

    internal ServiceControl Services { get; }

    /// <summary>Returns what a browser sends for the hidden fields of a page.</summary>
    internal static string FormOf(string page) =>
        string.Join(
            '&',
            Regex.Matches(page, @"type=""hidden"" name=""(\w+)"" value=""(\w*)""").Select(field => $"{field.Groups[1]}={field.Groups[2]}")
        );

    internal Task<(int Status, string Text)> SendAsync(UiTokens tokens, string path, string? form = null) =>
        SendAsync(tokens.Home + path, tokens.NewSession(), "https://m1", form);

    internal async Task<(int Status, string Text)> SendAsync(string path, string cookie, string origin, string? form)
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Request = { Method = "GET", Path = path.Split('?')[0] }, Response = { Body = body } };
        var request = context.Request;
        request.QueryString = new QueryString(path[path.Split('?')[0].Length..]);
        (request.Headers.Host, request.Headers.Origin, request.Headers.Cookie) = ("m1", origin, "__Secure-swarm=" + cookie);
        if (form is not null)
        {
            (request.Method, request.ContentType) = ("POST", "application/x-www-form-urlencoded");
            request.Body = new MemoryStream(Encoding.UTF8.GetBytes(form));
        }

        await _gate.RespondAsync(context);
        return (context.Response.StatusCode, WebUtility.HtmlDecode(Encoding.UTF8.GetString(body.ToArray())));
    }
}
