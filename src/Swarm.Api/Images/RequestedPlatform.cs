using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.Api.Images;

/// <summary>
/// The `platform` parameter, an OCI platform in JSON. It selects an image of an index. Other images have one platform, so a
/// request for another one fails with 404.
/// </summary>
internal static class RequestedPlatform
{
    /// <summary>Returns the name, or the id of the image that its index has for the platform.</summary>
    /// <param name="since">The first API version with this parameter. It is ignored for older clients.</param>
    /// <exception cref="EngineException">400: the platform is malformed. 404: the image has another platform.</exception>
    public static string Resolve(HttpContext context, ApiVersion since, ImageStore images, string name)
    {
        if (Of(context, since) is { } platform)
        {
            var image = images.Find(name, platform) ?? images.Inspect(name).Image;
            if (!platform.Fits(image.Os, image.Architecture))
            {
                throw EngineException.NotFound(
                    $"image with reference {name} was found but its platform ({image.Os}/{image.Architecture}) does not "
                        + $"match the specified platform ({platform})"
                );
            }

            return image.Id;
        }

        return name;
    }

    /// <summary>Returns the requested platform, or <c>null</c> for any.</summary>
    /// <exception cref="EngineException">400: the platform is malformed.</exception>
    public static ImagePlatform? Of(HttpContext context, ApiVersion since)
    {
        var requested = context.ApiVersion() < since ? [] : context.QueryStrings("platform");
        return requested.Count > 1 ? throw EngineException.BadRequest("multiple platform parameters not supported")
            : requested.Count == 1 ? Parse(requested[0])
            : null;
    }

    /// <summary>Parses a platform. The kernel's names of architectures are accepted as aliases of Go's.</summary>
    private static ImagePlatform Parse(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            var (os, architecture) = (Text(document, "os"), Text(document, "architecture"));
            return os.Length > 0 && architecture.Length > 0
                ? ImagePlatform.Parse($"{os}/{architecture}/{Text(document, "variant")}".TrimEnd('/'))
                : throw EngineException.BadRequest("both OS and Architecture must be provided");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new EngineException(400, $"failed to parse platform: {e.Message}", e);
        }
    }

    private static string Text(JsonDocument document, string name) =>
        document.RootElement.TryGetProperty(name, out var value) ? value.GetString() ?? "" : "";
}
