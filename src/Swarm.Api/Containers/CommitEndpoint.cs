using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Images;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.Api.Containers;

/// <summary>POST /commit: creates an image from a container.</summary>
public static class CommitEndpoint
{
    public static void Map(IEndpointRouteBuilder routes, ContainerEngine engine, ImageStore images) =>
        routes.MapPost("/commit", context => CommitAsync(context, engine, images));

    private static async Task CommitAsync(HttpContext context, ContainerEngine engine, ImageStore images)
    {
        var body = await context.ReadJsonAsync(EngineJson.Default.ContainerConfig);
        var container = engine.Get(context.QueryString("container"));
        var record = container.Record;
        var config = CommitConfig.Of(record.Config, body?.WithoutNulls(), context.QueryStrings("changes"));
        var comment = context.QueryString("comment");
        var name = Name(context.QueryString("repo"), context.QueryString("tag"));

        var image = await CommitFrozenAsync();
        engine.Publish(container, "commit", ("comment", comment), ("imageID", image.Id), ("imageRef", name?.Familiar ?? ""));
        await context.WriteJsonAsync(new Committed(image.Id), ImageWireJson.Default.Committed, StatusCodes.Status201Created);

        // A running container is paused, unless the client opts out, so that the image has a consistent state.
        // It runs again before the client gets the response.
        async Task<Image> CommitFrozenAsync()
        {
            using var root = await engine.Files.LeaseRootAsync(container);
            var pause = context.QueryBool("pause", fallback: true);
            await using var frozen = await engine.Freezer.FreezeAsync(container, pause, context.RequestAborted);
            var commit = new ImageCommit
            {
                ParentId = record.ImageId,
                Layer = images.UpperArchive(engine.Folders(container).Upper),
                Config = config,
                CreatedBy = string.Join(' ', record.Command),
                Author = context.QueryString("author"),
                Comment = comment,
                Name = name,
            };
            return await ContainerFileAccess.ReadAsync(container, context.QueryString("container"), () =>
                images.CommitAsync(commit, context.RequestAborted)
            );
        }
    }

    private static ImageReference? Name(string repository, string tag)
    {
        if (repository.Length == 0)
        {
            return null;
        }

        return ImageReference.TryParse(tag.Length > 0 ? $"{repository}:{tag}" : repository, out var error)
            ?? throw EngineException.BadRequest(error is { Length: > 0 } ? error : "invalid reference format");
    }
}
