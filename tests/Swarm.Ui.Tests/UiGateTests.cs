using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Logs;
using Swarm.Manager.Ui;
using Swarm.Security.Audit;
using Swarm.Store;

namespace Swarm.Ui.Tests;

public sealed class UiGateTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly UiTokens _tokens;
    private readonly UiGate _gate;

    public UiGateTests()
    {
        var (store, audit, log) = (new MemoryStore(_time), new PageAudit(AuditTrail.None, _time), NullLogger.Instance);
        _tokens = new UiTokens(new byte[32], _time);
        var withoutNodes = new NodeTaskAccess(store, null!, _time);
        var routes = new UiRoutes(store, withoutNodes, _tokens.Home, audit, _time, log);
        _gate = new UiGate(_tokens, new SpentTokens(store, _time, log), routes, audit, _time, log);
    }

    [Fact]
    public async Task Session_opens_the_pages_until_it_expires()
    {
        var session = _tokens.NewSession();
        Assert.Equal(200, await StatusAsync(session));

        _time.Advance(UiTokens.SessionLifetime + TimeSpan.FromSeconds(1));
        Assert.Equal(303, await StatusAsync(session));
    }

    [Fact]
    public async Task Login_code_is_no_session() => Assert.Equal(303, await StatusAsync(_tokens.NewCode()));

    [Fact]
    public async Task Page_on_another_port_cannot_use_the_session() =>
        Assert.Equal(403, await StatusAsync(_tokens.NewSession(), origin: "https://m1:8443"));

    private async Task<int> StatusAsync(string cookie, string origin = "https://m1")
    {
        var context = new DefaultHttpContext { Request = { Method = "GET", Path = _tokens.Home + "nodes" } };
        var headers = context.Request.Headers;
        (headers.Host, headers.Origin, headers.Cookie) = ("m1", origin, "__Secure-swarm=" + cookie);
        await _gate.RespondAsync(context);
        return context.Response.StatusCode;
    }
}
