using System.Net;
using System.Text;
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
        var actions = new ActionForms(Store, new ClusterActions(Services, new NodeControl(Store)), Plans, audit);
        var routes = new UiRoutes(Store, new NodeTaskAccess(Store, null!, Time), Plans, actions, audit, Time, log);
        _gate = new UiGate(
            [new(Tokens, false), new(Tokens.ForReaders(), true)],
            new SpentTokens(Store, Time, log),
            routes,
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

    internal Task<(int Status, string Text)> SendAsync(UiTokens tokens, string path, string? form = null) =>
        SendAsync(tokens.Home + path, tokens.NewSession(), "https://m1", form);

    internal async Task<(int Status, string Text)> SendAsync(string path, string cookie, string origin, string? form)
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Request = { Method = "GET", Path = path }, Response = { Body = body } };
        var request = context.Request;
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
