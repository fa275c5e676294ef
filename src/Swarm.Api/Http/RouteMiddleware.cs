using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Images;

namespace Swarm.Api.Http;

/// <summary>
/// Returns 404 for an unsupported method, as Docker does, where ASP.NET would return 405, and 200 for OPTIONS on any path.
/// The API version is only checked on paths that exist.
/// </summary>
internal static class RouteMiddleware
{
    internal static Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (HttpMethods.IsOptions(context.Request.Method))
        {
            return context.SendEmptyAsync(StatusCodes.Status200OK);
        }

        if (context.GetEndpoint() is not RouteEndpoint)
        {
            throw EngineException.NotFound("page not found");
        }

        VersionPrefix.Of(context).EnsureSupported();
        return next(context);
    }
}
