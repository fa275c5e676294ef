using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Swarm.Api.Http;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.Api.Images;

/// <summary>The endpoints of <c>docker save</c> and <c>docker load</c>.</summary>
internal static class ImageArchiveEndpoints
{
    public static async Task SaveAsync(HttpContext context, ImageStore images, IReadOnlyList<string> names)
    {
        if (names.Count == 0)
        {
            throw EngineException.BadRequest("no image specified: pass at least one name");
        }

        foreach (var name in names)
        {
            RequestedPlatform.Resolve(context, new ApiVersion(1, 48), images, name);
        }

        var saver = images.Save(names, RequestedPlatform.Of(context, new ApiVersion(1, 48)));
        context.Response.ContentType = "application/x-tar";
        AllowBlocking(context);
        await Task.Run(() => saver.WriteTo(context.Response.Body, context.RequestAborted), context.RequestAborted);
    }

    /// <summary>Reports an invalid archive in the progress stream, as Docker does.</summary>
    public static async Task LoadAsync(HttpContext context, ImageStore images)
    {
        var platform = RequestedPlatform.Of(context, new ApiVersion(1, 48));
        AllowBlocking(context);
        IEnumerable<ProgressLine> progress;
        try
        {
            var loaded = await images.LoadAsync(context.Request.Body, context.RequestAborted, platform);
            await images.RecordTagsAsync(context.RequestAborted);
            progress = loaded.Select(image => new ProgressLine { Stream = Describe(image) });
        }
        catch (EngineException e)
        {
            progress = [ProgressLine.Failure(e.Message)];
        }

        var lines = await JsonLines.StartAsync(context);
        foreach (var line in progress)
        {
            await lines.WriteAsync(line, ImageWireJson.Default.ProgressLine);
        }
    }

    private static string Describe(LoadedImage image)
    {
        var renamed = image.Renamed is null
            ? ""
            : $"The image {image.Reference} already exists, renaming the old one with ID {image.Renamed} to empty string\n";
        return renamed + (image.Reference is { } name ? $"Loaded image: {name}\n" : $"Loaded image ID: {image.Id}\n");
    }

    /// <summary>Blocking code reads and writes archives, on a thread of its own.</summary>
    private static void AllowBlocking(HttpContext context) =>
        context.Features.GetRequiredFeature<IHttpBodyControlFeature>().AllowSynchronousIO = true;
}
