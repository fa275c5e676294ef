using Microsoft.AspNetCore.Http;
using Swarm.Images;

namespace Swarm.Api.Http;

/// <summary>Strips /v1.NN from the path and sets the headers that every response has.</summary>
internal sealed class VersionPrefix(string engineVersion)
{
    private static readonly object Key = new();
    private readonly string _server = $"Swarm/{engineVersion} (linux)";

    /// <summary>Returns the version that the client requested, or the latest version if it requested none.</summary>
    internal static ApiVersion Of(HttpContext context) => context.Items[Key] is ApiVersion version ? version : ApiVersion.Current;

    internal Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var headers = context.Response.Headers;
        headers["Api-Version"] = ApiVersion.Current.ToString();
        headers["Docker-Experimental"] = "false";
        headers["Ostype"] = "linux";
        headers.Server = _server;

        var path = context.Request.Path.Value ?? "/";
        if (path.Contains("%00", StringComparison.Ordinal) || path.Contains('\0', StringComparison.Ordinal))
        {
            throw EngineException.BadRequest("invalid path: contains a null byte");
        }

        // The names of containers begin with a slash. A redirect, unlike a rewrite, lets authorization plugins see the real path.
        path = path.Replace("/containers/%2F", "/containers//", StringComparison.OrdinalIgnoreCase);
        if (path.Contains("//", StringComparison.Ordinal))
        {
            var clean = new PathString("/" + string.Join('/', path.Split('/', StringSplitOptions.RemoveEmptyEntries)));
            context.Response.Redirect(clean + context.Request.QueryString, permanent: true);
            return Task.CompletedTask;
        }

        var end = path.IndexOf('/', 1);
        if (end > 0 && ApiVersion.TryParseSegment(path.AsSpan(1, end - 1), out var version))
        {
            context.Items[Key] = version;
            context.Request.Path = path[end..];
        }

        return next(context);
    }
}
