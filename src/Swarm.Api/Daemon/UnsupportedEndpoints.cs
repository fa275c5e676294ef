using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Wire;
using Swarm.Images;

namespace Swarm.Api.Daemon;

/// <summary>
/// Operations of the Engine API that are not supported. They return 501 and a message, because 404 would suggest a wrong
/// path. An endpoint that another project maps to the same path takes precedence.
/// </summary>
internal static class UnsupportedEndpoints
{
    private const int AfterAllOthers = int.MaxValue;
    private const string Json = "/json";

    private static readonly (string Method, string Path, string Message)[] Operations =
    [
        ("GET", "/containers/{id}/checkpoints", "checkpoints are not supported"),
        ("POST", "/containers/{id}/checkpoints", "checkpoints are not supported"),
        ("DELETE", "/containers/{id}/checkpoints/{checkpoint}", "checkpoints are not supported"),
        ("GET", "/plugins/privileges", "plugins are not supported"),
        ("POST", "/plugins/{**rest}", "plugins are not supported"),
        ("DELETE", "/plugins/{**rest}", "plugins are not supported"),
    ];

    public static void Map(IEndpointRouteBuilder routes)
    {
        foreach (var (method, path, reason) in Operations)
        {
            var message = $"{method} {path.Replace("**", "", StringComparison.Ordinal)}: {reason}";
            routes
                .MapMethods(path, [method], _ => throw EngineException.NotImplemented(message))
                .Add(endpoint => ((RouteEndpointBuilder)endpoint).Order = AfterAllOthers);
        }

        // Queries get an empty list or 404, because `docker inspect` looks for a plugin after everything else.
        routes.MapGet("/plugins", context => context.WriteJsonAsync([], SystemJson.Default.IReadOnlyListString));
        routes
            .MapGet("/plugins/{**name}", context =>
                throw EngineException.NotFound($"plugin \"{PluginName(context.RouteString("name"))}\" not found")
            )
            .Add(endpoint => ((RouteEndpointBuilder)endpoint).Order = AfterAllOthers); // as the operations, to yield to their paths
    }

    /// <summary>Removes the suffix /json. A plugin's name may contain slashes.</summary>
    private static string PluginName(string rest) => rest.EndsWith(Json, StringComparison.Ordinal) ? rest[..^Json.Length] : rest;
}
