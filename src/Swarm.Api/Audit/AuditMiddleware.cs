using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;
using Swarm.Model;
using Swarm.Security.Audit;

namespace Swarm.Api.Audit;

/// <summary>
/// Records each request that changes something, or reads everything of an object. The record is written first, so that no change lacks
/// one if the daemon is killed.
/// </summary>
/// <param name="nameOf">Returns the name of the object with an ID, or <c>null</c>.</param>
/// <param name="ownerOf">Describes the task or container that has a process.</param>
internal sealed partial class AuditMiddleware(AuditTrail trail, Func<string, string?> nameOf, Func<long, string?> ownerOf)
{
    private const RegexOptions LikeRoutes = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    internal async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var path = Version().Replace(context.Request.Path.Value ?? "", "").TrimEnd('/');
        if (!IsRecorded(context.Request.Method, path))
        {
            await next(context);
            return;
        }

        var details = new RequestDetails(context.Request.Query);
        details.Add("name", path.Split('/') is [_, _, var id, ..] ? nameOf(id) : null);
        context.Features.Set(details);
        var (who, from) = ApiClient.Identify(context, ownerOf);
        var topic = OfEngine().IsMatch(path) ? AuditTopic.Engine : AuditTopic.Cluster;
        var begun = trail.Add(
            topic,
            new AuditRecord
            {
                Who = who,
                From = from,
                Action = $"{context.Request.Method} {path}",
                Details = details.ToString(),
            }
        );
        await next(context);
        trail.Add(topic, begun with { Details = details.ToString(), Result = ResultOf(context) });
    }

    private static bool IsRecorded(string method, string path)
    {
        if (HttpMethods.IsGet(method))
        {
            return ReadsEverything().IsMatch(path);
        }

        return !HttpMethods.IsHead(method)
            && !HttpMethods.IsOptions(method)
            && !(HttpMethods.IsPost(method) && ChangesNothing().IsMatch(path));
    }

    private static string ResultOf(HttpContext context) =>
        context switch
        {
            { Response.StatusCode: >= StatusCodes.Status400BadRequest and var status } => $"failed ({status})",
            _ when context.Features.Get<HijackConnection>() is { IsTaken: true } => AuditTrail.Ok,
            { RequestAborted.IsCancellationRequested: true, Response.HasStarted: false } => "interrupted",
            _ => AuditTrail.Ok,
        };

    [GeneratedRegex("^/v[0-9.]+(?=/)", LikeRoutes)]
    private static partial Regex Version();

    [GeneratedRegex(@"^/(containers/.+/(export|archive|attach/ws)|tasks/.+/archive|images/(.+/)?get|swarm/unlockkey)\z", LikeRoutes)]
    private static partial Regex ReadsEverything();

    [GeneratedRegex(@"^/((containers|exec|tasks/exec)/[^/]+/(resize|wait)|swarm/(dry-run|stack/(check|paths)))\z", LikeRoutes)]
    private static partial Regex ChangesNothing();

    [GeneratedRegex(@"^/(auth|build|commit|containers|exec|grpc|images|session)(/|\z)", LikeRoutes)]
    private static partial Regex OfEngine();
}
