using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Operations.Ui;
using Swarm.Security.Strangers;
using Swarm.Ui.Pages;

namespace Swarm.Ui;

/// <summary>Serves the login and the static files, and lets only browsers with a session reach the other pages.</summary>
internal sealed partial class UiGate(
    Entrance[] entrances,
    SpentTokens spent,
    UiRoutes routes,
    PageAudit audit,
    TimeProvider time,
    ILogger logger
)
{
    private const string Cookie = "__Secure-swarm";

    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "form-action 'self'; base-uri 'self'; frame-ancestors 'none'";

    private static CookieOptions CookieOf(Entrance entrance) =>
        new()
        {
            Path = entrance.Home,
            Secure = true,
            HttpOnly = true,
            SameSite = SameSiteMode.Strict,
        };

    internal async Task RespondAsync(HttpContext context)
    {
        var (request, response, path) = (context.Request, context.Response, context.Request.Path.Value ?? "");
        (response.Headers.ContentSecurityPolicy, response.Headers.XContentTypeOptions) = (Policy, "nosniff");
        (response.Headers.CacheControl, response.Headers["Referrer-Policy"]) = ("no-store", "same-origin");

        // Pages on other ports of this host count as the same site, so SameSite does not stop them.
        if (request.Headers.Origin is { Count: > 0 } origins && origins != $"https://{request.Headers.Host}")
        {
            response.StatusCode = StatusCodes.Status403Forbidden;
        }
        else if (StaticFiles.Has(path))
        {
            await StaticFiles.SendAsync(context, path);
        }
        else if (path == "/")
        {
            await (
                request.HasFormContentType ? LogInAsync(context) : UiRoutes.SendAsync(response, Layout.Login(""), StatusCodes.Status200OK)
            );
        }
        else if (VisitorOf(path, request.Cookies[Cookie]) is not { } visitor)
        {
            Redirect(response, "/");
        }
        else if (HttpMethods.IsPost(request.Method) && path == visitor.Entrance.Home + "logout")
        {
            await LogOutAsync(context, visitor);
        }
        else
        {
            ListenerGuard.Trust(context.Features);
            await spent.RunAsync(visitor.Session, logout => ServeAsync(context, path[visitor.Entrance.Home.Length..], visitor, logout));
        }
    }

    private Visitor? VisitorOf(string path, string? cookie)
    {
        var entrance = Array.Find(entrances, one => IsBelow(one.Home, path));
        return entrance?.Tokens.ReadSession(cookie) is { } session && !spent.Contains(session) ? new Visitor(entrance, session) : null;
    }

    private async Task ServeAsync(HttpContext context, string path, Visitor visitor, CancellationToken logout)
    {
        // The clock of this manager may be far behind the one that signed the session.
        var left = Math.Clamp((visitor.Session.Expires - time.GetUtcNow()).Ticks, 0, UiTokens.SessionLifetime.Ticks);
        using var expiry = new CancellationTokenSource(TimeSpan.FromTicks(left), time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, logout, context.RequestAborted);
        await routes.RespondAsync(context, path, visitor, end.Token);
    }

    private async Task LogInAsync(HttpContext context)
    {
        var link = (await context.Request.ReadFormAsync(context.RequestAborted))["code"].ToString();
        var text = link[(link.LastIndexOf('#') + 1)..].Trim();
        var entrance = Array.Find(entrances, one => one.Tokens.IsCode(text));
        if (entrance?.Tokens.ReadCode(text) is not { } code || !await spent.TrySpendAsync(code))
        {
            var status = audit.AddFailedLogin(context) ? StatusCodes.Status403Forbidden : StatusCodes.Status429TooManyRequests;
            await UiRoutes.SendAsync(context.Response, Layout.Login("This link is wrong, has been used, or has expired."), status);
            return;
        }

        var session = entrance.Tokens.NewSession();
        LogLogin(context.Connection.RemoteIpAddress);
        audit.Add(context, entrance.Tokens.ReadSession(session)!, PageAudit.Login, entrance.IsReadOnly ? "access=read-only" : "");
        context.Response.Cookies.Append(Cookie, session, new(CookieOf(entrance)) { MaxAge = UiTokens.SessionLifetime });
        Redirect(context.Response, entrance.Home);
    }

    private async Task LogOutAsync(HttpContext context, Visitor visitor)
    {
        await spent.TrySpendAsync(visitor.Session);
        audit.Add(context, visitor.Session, "page logout");
        context.Response.Cookies.Delete(Cookie, CookieOf(visitor.Entrance));
        if (spent.IsShared(visitor.Session))
        {
            Redirect(context.Response, "/");
            return;
        }

        const string notice =
            "You are logged out. This manager has no leader, and tells the other managers as soon as it has one. "
            + "Until then they accept a copy of your session, unless you run `swarm ui --off` there.";
        await UiRoutes.SendAsync(context.Response, Layout.Login(notice), StatusCodes.Status200OK);
    }

    private static bool IsBelow(string home, string path) =>
        path.Length >= home.Length
        && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(path[..home.Length]), Encoding.UTF8.GetBytes(home));

    internal static void Redirect(HttpResponse response, string path) =>
        (response.StatusCode, response.Headers.Location) = (StatusCodes.Status303SeeOther, path);

    [LoggerMessage(8100, LogLevel.Information, "Login to the web page from {Address}")]
    private partial void LogLogin(IPAddress? address);
}
