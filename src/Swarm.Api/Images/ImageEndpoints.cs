using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.Api.Images;

/// <summary>
/// The /images and /distribution endpoints. Image names contain slashes and ports (`localhost:5000/a/b:tag`), so a
/// catch-all route handles everything below /images that is not a fixed path. Its last segment selects the operation.
/// </summary>
public static class ImageEndpoints
{
    /// <param name="use">Knows which images containers use, and prevents their deletion.</param>
    /// <param name="http">Downloads the archive of <c>docker import URL</c>.</param>
    public static void Map(IEndpointRouteBuilder routes, ImageStore images, IImageUse use, HttpClient http, TimeProvider time)
    {
        routes.MapGet("/images/json", context => ImageListEndpoint.ListAsync(context, images, use, time));
        routes.MapGet("/images/search", context => ImageSearchEndpoint.SearchAsync(context, images));
        routes.MapPost("/auth", context => RegistryEndpoints.LogInAsync(context, images));
        routes.MapGet("/images/get", context => ImageArchiveEndpoints.SaveAsync(context, images, context.QueryStrings("names")));
        routes.MapPost("/images/load", context => ImageArchiveEndpoints.LoadAsync(context, images));
        routes.MapPost("/images/create", context => ImageCreateEndpoint.CreateAsync(context, images, http));
        routes.MapPost("/images/prune", context => ImageListEndpoint.PruneAsync(context, images, use, time));
        routes.MapGet("/images/{**path}", context => Split(context) switch
            {
                (var name, "json") => ImageInspectEndpoint.InspectAsync(context, images, name),
                (var name, "history") => ImageInspectEndpoint.HistoryAsync(context, images, name),
                (var name, "get") => ImageArchiveEndpoints.SaveAsync(context, images, [name]),
                _ => throw EngineException.NotFound("page not found"),
            });
        routes.MapPost("/images/{**path}", context => Split(context) switch
            {
                (var name, "tag") => TagAsync(context, images, name),
                (var name, "push") => ImagePushEndpoint.PushAsync(context, images, name),
                _ => throw EngineException.NotFound("page not found"),
            });
        routes.MapDelete("/images/{**path}", context => RemoveAsync(context, images, use));
        routes.MapGet("/distribution/{**path}", context =>
            Split(context) is (var name, "json")
                ? RegistryEndpoints.InspectAsync(context, images, name)
                : throw EngineException.NotFound("page not found")
        );
    }

    private static async Task TagAsync(HttpContext context, ImageStore images, string name)
    {
        var target = ImageReference.Parse(context.QueryString("repo"));
        if (target.HasDigest)
        {
            throw EngineException.BadRequest("refusing to create a tag with a digest reference");
        }

        if (target.FamiliarName == "sha256")
        {
            throw EngineException.BadRequest("refusing to create an ambiguous tag using digest algorithm as name");
        }

        var tag = context.QueryString("tag");
        images.Tag(name, tag.Length > 0 ? target.WithTag(tag) : target);
        await images.RecordTagsAsync(context.RequestAborted);
        await context.SendEmptyAsync(StatusCodes.Status201Created);
    }

    private static async Task RemoveAsync(HttpContext context, ImageStore images, IImageUse use)
    {
        var name = Path(context).Trim();
        if (name.Length == 0)
        {
            throw EngineException.BadRequest("image name cannot be blank");
        }

        if (context.QueryStrings("platforms").Count > 0)
        {
            throw EngineException.NotImplemented("removing single platforms of an image is not supported: remove the whole image");
        }

        var deleted = images.Remove(name, context.QueryBool("force"), !context.QueryBool("noprune"), use);
        await images.RecordTagsAsync(context.RequestAborted);
        await context.WriteJsonAsync(ImageMapping.ToWire(deleted), ImageWireJson.Default.ListImageDeleteItem);
    }

    private static (string Name, string Verb) Split(HttpContext context)
    {
        var path = Path(context);
        var slash = path.LastIndexOf('/');
        return slash > 0 ? (path[..slash], path[(slash + 1)..]) : ("", "");
    }

    /// <summary>
    /// Returns the path with %2F decoded. Some clients escape the slashes of image names, and Kestrel keeps them escaped.
    /// </summary>
    private static string Path(HttpContext context) => context.RouteString("path").Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
}
