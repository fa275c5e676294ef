using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Ui;
using Swarm.Model;
using Swarm.Security.Strangers;
using Swarm.Ui.Pages;

namespace Swarm.Ui;

/// <summary>Serves the login and the static files, and lets only browsers with a session reach the other pages.</summary>
internal sealed partial class UiGate(
    UiTokens tokens,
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

    private static readonly Dictionary<string, string> Assets = new()
    {
        ["/page.css"] = "text/css; charset=utf-8",
        ["/page.js"] = "text/javascript; charset=utf-8",
        ["/icon.svg"] = "image/svg+xml",
    };

    private CookieOptions CookieOptions =>
        new()
        {
            Path = tokens.Home,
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
        else if (Assets.TryGetValue(path, out var type))
        {
            response.ContentType = type;
            await using var asset = typeof(UiGate).Assembly.GetManifestResourceStream(path[1..])!;
            await asset.CopyToAsync(response.Body, context.RequestAborted);
        }
        else if (path == "/")
        {
            await (
                request.HasFormContentType ? LogInAsync(context) : UiRoutes.SendAsync(response, Layout.Login(""), StatusCodes.Status200OK)
            );
        }
        else if (!IsBelowHome(path) || tokens.ReadSession(request.Cookies[Cookie]) is not { } session || spent.Contains(session))
        {
            Redirect(response, "/");
        }
        else if (HttpMethods.IsPost(request.Method) && path == tokens.Home + "logout")
        {
            await spent.TrySpendAsync(session);
            audit.Add(context, session, "page logout");
            response.Cookies.Delete(Cookie, CookieOptions);
            Redirect(response, "/");
        }
        else
        {
            ListenerGuard.Trust(context.Features);
            await spent.RunAsync(session, logout => ServeAsync(context, path[tokens.Home.Length..], session, logout));
        }
    }

    private async Task ServeAsync(HttpContext context, string path, UiToken session, CancellationToken logout)
    {
        // The clock of this manager may be far behind the one that signed the session.
        var left = Math.Clamp((session.Expires - time.GetUtcNow()).Ticks, 0, UiTokens.SessionLifetime.Ticks);
        using var expiry = new CancellationTokenSource(TimeSpan.FromTicks(left), time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, logout, context.RequestAborted);
        await routes.RespondAsync(context, path, session, end.Token);
    }

    private async Task LogInAsync(HttpContext context)
    {
        var link = (await context.Request.ReadFormAsync(context.RequestAborted))["code"].ToString();
        if (tokens.ReadCode(link[(link.LastIndexOf('#') + 1)..].Trim()) is not { } code || !await spent.TrySpendAsync(code))
        {
            var status = audit.AddFailedLogin(context) ? StatusCodes.Status403Forbidden : StatusCodes.Status429TooManyRequests;
            await UiRoutes.SendAsync(context.Response, Layout.Login("This link is wrong, has been used, or has expired."), status);
            return;
        }

        var session = tokens.NewSession();
        LogLogin(context.Connection.RemoteIpAddress);
        audit.Add(context, tokens.ReadSession(session)!, PageAudit.Login);
        context.Response.Cookies.Append(Cookie, session, new(CookieOptions) { MaxAge = UiTokens.SessionLifetime });
        Redirect(context.Response, tokens.Home);
    }

    private bool IsBelowHome(string path) =>
        path.Length >= tokens.Home.Length
        && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(path[..tokens.Home.Length]), Encoding.UTF8.GetBytes(tokens.Home));

    private static void Redirect(HttpResponse response, string path) =>
        (response.StatusCode, response.Headers.Location) = (StatusCodes.Status303SeeOther, path);

    [LoggerMessage(8100, LogLevel.Information, "Login to the web page from {Address}")]
    private partial void LogLogin(IPAddress? address);
}
