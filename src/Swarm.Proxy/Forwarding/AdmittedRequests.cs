using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Http;
using Swarm.Proxy.Visitors;

namespace Swarm.Proxy.Forwarding;

/// <summary>Ends the WebSockets, downloads and other open requests that new routes would refuse. Thread-safe.</summary>
internal sealed class AdmittedRequests
{
    private readonly ConcurrentDictionary<Admission, bool> _open = new();
    private RouteTable? _routes;

    internal void Apply(RouteTable routes)
    {
        Interlocked.Exchange(ref _routes, routes);
        foreach (var admission in _open.Keys)
        {
            admission.Review(routes);
        }
    }

    /// <summary>Watches a request until the result is disposed. The request must still have its password.</summary>
    /// <param name="routes">Those that have admitted it, which may have been replaced meanwhile.</param>
    internal IDisposable Watch(HttpContext context, Route route, RouteTable routes)
    {
        var admission = new Admission(this, context, route);
        _open[admission] = true;
        if (Volatile.Read(ref _routes) is { } latest && latest != routes)
        {
            admission.Review(latest);
        }

        return admission;
    }

    /// <summary>Copies what the gates ask for, because only the request's own thread may read its context.</summary>
    private sealed class Admission(AdmittedRequests owner, HttpContext context, Route admitted) : IDisposable
    {
        private readonly string _host = HostNames.Of(context.Request);
        private readonly string _path = context.Request.Path.Value ?? "";
        private readonly IPAddress? _address = context.Connection.RemoteIpAddress;
        private readonly string? _claim = TrustedProxies.UnprovenClient(context);
        private readonly string? _login = admitted.Gate?.Logins is null ? null : context.Request.Headers.Authorization.ToString();
        private readonly Lock _lock = new();
        private bool _hasEnded;

        internal void Review(RouteTable routes)
        {
            if (IsAdmittedBy(routes.Find(_host, _path)))
            {
                return;
            }

            // Kestrel gives the context of a request that has ended to the next one.
            lock (_lock)
            {
                if (!_hasEnded)
                {
                    context.Abort();
                }
            }
        }

        public void Dispose()
        {
            lock (_lock)
            {
                _hasEnded = true;
            }

            owner._open.TryRemove(this, out _);
        }

        private bool IsAdmittedBy(Route? route)
        {
            // No later change of that site's users could reach the request.
            var hasLostPrivateSite = admitted.Gate is not null && route?.Site.ServiceId != admitted.Site.ServiceId;
            if (hasLostPrivateSite || route?.Gate?.CheckAddress(_address, _claim) is not null)
            {
                return false;
            }

            return route?.Gate?.Logins is not { } logins || (_login is not null && logins.StillAccepts(_login));
        }
    }
}
