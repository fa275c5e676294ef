using System.Collections.Immutable;
using System.Net.Security;
using System.Security.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Swarm.Model;
using Swarm.Proxy.Access;
using Swarm.Proxy.Backends;
using Swarm.Proxy.Forwarding;
using Swarm.Proxy.Tls;
using Swarm.Proxy.Visitors;
using Swarm.Security.Strangers;

namespace Swarm.Proxy;

/// <summary>The parts of the proxy that exist only while the cluster has a site. One loop updates it.</summary>
internal sealed partial class RunningProxy : IAsyncDisposable
{
    private const string LimitRemedy = "give the node more memory and file descriptors, or spread the visitors over more nodes";
    private static readonly Condition ClosesIdle = Condition.Warning(
        "proxy limit",
        "idle",
        "the proxy has reached its limit, and closes idle connections early",
        LimitRemedy
    );
    private static readonly Condition CutsRequests = Condition.Warning(
        "proxy limit",
        "busy",
        "the proxy has reached its limit, and has cut off requests",
        LimitRemedy
    );

    private readonly TrustedProxies _proxies = new();
    private readonly AdmittedRequests _admitted = new();
    private readonly ProxyHost _host;
    private readonly ILogger _logger;
    private readonly ConditionBoard _conditions;
    private readonly SiteForwarder _forwarder;
    private readonly SiteProbe _probe;
    private readonly SiteHandler _sites;
    private readonly SiteGates _gates;
    private readonly HookHandler? _hooks;
    private readonly CertificateTable _certificates;
    private readonly Challenges _challenges;
    private readonly ProxyListener _http;
    private readonly ProxyListener _https;
    private volatile State _state = new(ProxyConfiguration.Empty, new RouteTable([]));

    internal RunningProxy(ProxyHost host, TimeProvider time, ILogger logger)
    {
        (_host, _logger, _conditions) = (host, logger, host.Conditions.OpenSection());
        Pools = new BackendPools(host.Tables, host.NodeId, time);
        Visits = new Visits(time);
        var dialer = new TaskDialer(host.BindToIngress, time);
        _forwarder = new SiteForwarder(Pools, dialer, time, logger);
        _probe = new SiteProbe(Pools, dialer, time);
        _sites = new SiteHandler(_forwarder, _admitted, host.Traffic, host.NodeId, time);
        _gates = new SiteGates(host.Audit, time);
        _hooks = host.Hooks is { } managers ? new HookHandler(managers) : null;
        _certificates = new CertificateTable(time);
        _challenges = new Challenges(time);

        host.Share.Evicting += ReportEviction;

        // Browsers and load balancers open connections before they need them.
        var guard = new ListenerGuard(host.Share, time) { FirstRequestTimeout = Timeout.InfiniteTimeSpan };
        _http = new ProxyListener(host.Address, guard, _proxies, Visits, RespondAsync, tls: null, _conditions, time, logger);
        _https = new ProxyListener(host.Address, guard, _proxies, Visits, RespondAsync, ChooseTlsAsync, _conditions, time, logger);
    }

    internal BackendPools Pools { get; }

    internal Visits Visits { get; }

    /// <returns>False if a port could not be opened. Call it again later.</returns>
    internal async Task<bool> TryApplyAsync(ProxyConfiguration configuration, CancellationToken cancellation)
    {
        configuration = configuration with { Sites = [.. configuration.Sites.Select(site => site.Revealed())] };
        var services = configuration.Sites.Select(site => site.ServiceId).ToHashSet(StringComparer.Ordinal);
        Pools.SetServices(services);
        _host.Traffic.Retain(services);
        _certificates.Update(configuration);
        _proxies.Update(configuration.TrustedProxies);
        _state = new State(configuration, new RouteTable(configuration.Sites, _gates.Of(configuration.Sites)));
        _admitted.Apply(_state.Routes);
        _challenges.Update(configuration.Challenges);
        var needsTls = configuration.Sites.SelectMany(site => site.AllAddresses).Any(address => !address.IsPlain);
        return await _http.TryMoveAsync(configuration.HttpPort, cancellation)
            & await _https.TryMoveAsync(needsTls ? configuration.HttpsPort : 0, cancellation);
    }

    /// <inheritdoc cref="CertificateTable.TakeUncertified"/>
    internal ImmutableArray<string> TakeUncertifiedHosts() => _certificates.TakeUncertified();

    /// <summary>Reports the sites that can answer no request.</summary>
    internal async Task ProbeAsync(CancellationToken cancellation) =>
        _conditions.Replace(Condition.SiteTopic, await _probe.FindFailuresAsync(_state.Configuration.Sites, cancellation));

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_http.CloseAsync(), _https.CloseAsync());
        _host.Share.Evicting -= ReportEviction;
        _conditions.Close();
        _forwarder.Dispose();
        _hooks?.Dispose();
        _host.Traffic.Retain(new HashSet<string>());
    }

    private void ReportEviction(bool isBusy)
    {
        _host.Traffic.RecordEviction(isBusy);
        _conditions.RaiseIncident(isBusy ? CutsRequests : ClosesIdle);
    }

    private async Task RespondAsync(HttpContext context)
    {
        using var visit = Visits.Begin(context);
        try
        {
            if (await FindChallengeAsync(context) is { } keyAuthorization)
            {
                await context.Response.WriteAsync(keyAuthorization, context.RequestAborted);
            }
            else if (_hooks is not null && HookHandler.IsHook(context.Request, _state.Routes))
            {
                await _hooks.RespondAsync(context);
            }
            else
            {
                var state = _state;
                await _sites.RespondAsync(context, state.Configuration, state.Routes);
            }
        }
        catch (Exception e) when (!context.RequestAborted.IsCancellationRequested)
        {
            LogFailed(e);
            throw;
        }
    }

    /// <summary>Also over HTTPS, because a CA follows the redirect of a CDN. Other tokens go to the site, which may run ACME too.</summary>
    private ValueTask<string?> FindChallengeAsync(HttpContext context) =>
        context.Request.Path.Value is { } path
        && path.StartsWith(Challenges.Path, StringComparison.Ordinal)
        && HostNames.Of(context.Request) is var host
        && _state.Routes.FindSecureHost(host) == host
            ? new(_challenges.FindAsync(host, path[Challenges.Path.Length..], context.RequestAborted))
            : default;

    private async ValueTask<SslServerAuthenticationOptions> ChooseTlsAsync(
        string host,
        bool isAcme,
        bool isBalancer,
        CancellationToken cancellation
    )
    {
        if (isBalancer && host.Length == 0)
        {
            // The balancers of AWS send no server name, and check no certificate.
            const string nameless = "nameless.invalid";
            return new SslServerAuthenticationOptions { ServerCertificateContext = _certificates.SelfSignedFor(nameless) };
        }

        var siteHost = _state.Routes.FindSecureHost(host) ?? throw new AuthenticationException("no site has this host name");
        if (!isAcme)
        {
            return new SslServerAuthenticationOptions { ServerCertificateContext = _certificates.For(host, siteHost) };
        }

        var response = await _challenges.FindAsync(host, token: null, cancellation) ?? throw new AuthenticationException("no challenge");
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = _certificates.SelfSigned(host, Challenges.ExtensionOf(response)),
            ApplicationProtocols = [new SslApplicationProtocol(ClientHello.AcmeProtocol)],
        };
    }

    [LoggerMessage(8020, LogLevel.Error, "A request to the proxy failed")]
    private partial void LogFailed(Exception failure);

    private sealed record State(ProxyConfiguration Configuration, RouteTable Routes);
}
