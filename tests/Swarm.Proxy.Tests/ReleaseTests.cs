using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using Swarm.Model;
using Swarm.Proxy.Forwarding;
using static Swarm.Proxy.Tests.ProxyRig;

namespace Swarm.Proxy.Tests;

/// <summary>Each task is reached as its own revision says, and a site that no task answers is reported.</summary>
public sealed class ReleaseTests : IAsyncLifetime
{
    private const string Url = "http://shop.test/api/orders";

    private readonly FakeTimeProvider _time = new();
    private readonly ProxyRig _rig;

    public ReleaseTests() => _rig = new ProxyRig(_time);

    public async ValueTask InitializeAsync() => await _rig.ServeAsync(SiteOf("shop", "http://shop.test/api") with { Port = 1 });

    public async ValueTask DisposeAsync() => await _rig.DisposeAsync();

    [Fact]
    public async Task Tasks_of_two_revisions_get_their_own_port_scheme_and_path()
    {
        await _rig.StartTaskAsync("shop.1", EchoAsync);
        await _rig.StartTaskAsync("shop.2", EchoAsync, isTls: true);
        _rig.Route("shop.1", new() { Port = TaskPort });
        _rig.Route(
            "shop.2",
            new()
            {
                Port = TaskPort,
                UsesTls = true,
                StripsPrefix = true,
            }
        );

        string[] answers = [await _rig.Client.GetStringAsync(Url), await _rig.Client.GetStringAsync(Url)];

        Assert.Equal(["http /api/orders ", "https /orders /api"], answers.Order());
    }

    [Fact]
    public async Task Site_whose_tasks_listen_on_another_port_is_a_failure_without_any_request()
    {
        await _rig.StartTaskAsync("shop.1");
        Assert.Empty(await ProbeAsync(TimeSpan.Zero));
        Assert.EndsWith("refuse connections on port 1", Assert.Single(await ProbeAsync(SiteForwarder.HoldTime)).Message);

        _rig.Route("shop.1", new() { Port = TaskPort, UsesTls = true });
        Assert.Contains("refuse TLS", Assert.Single(await ProbeAsync(TimeSpan.Zero)).Message);

        _rig.Route("shop.1", new() { Port = TaskPort });
        Assert.Empty(await ProbeAsync(TimeSpan.Zero));
    }

    [Fact]
    public async Task Site_that_has_answered_is_probed_again_only_after_a_request_has_failed()
    {
        await _rig.StartTaskAsync("shop.1");
        _rig.Route("shop.1", new() { Port = TaskPort });
        await _rig.Client.GetStringAsync(Url);
        await _rig.KillAsync("shop.1");
        Assert.Empty(await ProbeAsync(SiteForwarder.HoldTime));

        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await _rig.Client.GetAsync(Url)).StatusCode);
        Assert.Single(await ProbeAsync(TimeSpan.Zero));
    }

    private static Task EchoAsync(HttpContext context) =>
        context.Response.WriteAsync($"{context.Request.Scheme} {context.Request.Path} {context.Request.Headers["X-Forwarded-Prefix"]}");

    private async Task<IEnumerable<Condition>> ProbeAsync(TimeSpan after)
    {
        _time.Advance(after);
        await _rig.Proxy.ProbeAsync(default);
        _time.Advance(ConditionBoard.Delay);
        return _rig.Host.Conditions.Current;
    }
}
