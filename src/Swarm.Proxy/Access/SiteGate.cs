using System.Net;
using Microsoft.AspNetCore.Http;
using Swarm.Model;
using Swarm.Proxy.Visitors;
using Swarm.Security.Strangers;

namespace Swarm.Proxy.Access;

/// <summary>The proxy's own response to a request that must not reach a site.</summary>
internal sealed record Refusal(int Status, string Text);

/// <summary>Decides who passes to a private site. Thread-safe.</summary>
/// <param name="logins">Is <c>null</c> if the site asks for no password.</param>
internal sealed class SiteGate(SiteGuard guard, SiteLogins? logins, TimeProvider time)
{
    /// <summary>Holds up a client that sends one wrong password after another, which then costs the others almost nothing.</summary>
    internal static readonly TimeSpan FailureDelay = TimeSpan.FromSeconds(1);

    private readonly IPNetwork[] _allowed = [.. guard.Allowed.Select(network => IPNetwork.Parse(network))];

    internal SiteLogins? Logins => logins;

    /// <summary>Returns <c>null</c> if the visitor's address may pass.</summary>
    internal Refusal? CheckAddress(HttpContext context) =>
        CheckAddress(context.Connection.RemoteIpAddress, TrustedProxies.UnprovenClient(context));

    /// <param name="claim">The client that an untrusted balancer names, or <c>null</c>.</param>
    internal Refusal? CheckAddress(IPAddress? address, string? claim)
    {
        if (_allowed.Length == 0)
        {
            return null;
        }

        if (!Allows(address))
        {
            return new(StatusCodes.Status403Forbidden, $"This site is not open to the address {ClientAddress.Text(address)}.\n");
        }

        // A balancer inside an allowed network would otherwise let everybody in. What it claims can only keep a visitor out.
        if (claim is not null && !(IPEndPoint.TryParse(claim, out var named) && Allows(named.Address)))
        {
            return new(StatusCodes.Status403Forbidden, "This site is not open to the address that X-Forwarded-For names.\n");
        }

        return null;
    }

    /// <summary>Returns <c>null</c> if the site needs no password, or the request has a right one.</summary>
    internal async ValueTask<Refusal?> CheckPasswordAsync(HttpContext context)
    {
        if (logins is { IsClosed: true })
        {
            return new(StatusCodes.Status503ServiceUnavailable, "This site is closed, because its users are not known.\n");
        }

        var login = logins?.Check(context) ?? Login.Accepted;
        if (login == Login.Accepted)
        {
            return null;
        }

        if (login != Login.Missing)
        {
            await Task.Delay(FailureDelay, time, context.RequestAborted);
        }

        if (login == Login.Blocked)
        {
            context.Response.Headers.RetryAfter = $"{FailedLogins.RetrySeconds}";
            return new(StatusCodes.Status429TooManyRequests, "Too many wrong passwords have come from your address. Try again later.\n");
        }

        context.Response.Headers.WWWAuthenticate = "Basic realm=\"private\", charset=\"UTF-8\"";
        return new(StatusCodes.Status401Unauthorized, "This site needs a name and a password.\n");
    }

    private bool Allows(IPAddress? address)
    {
        var plain = address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address;
        return plain is not null && Array.Exists(_allowed, network => network.Contains(plain));
    }
}
