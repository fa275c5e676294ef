using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Engine.Containers;
using Swarm.Engine.Files;

namespace Swarm.Api.Containers;

/// <summary>The endpoints of <c>docker cp</c>, <c>docker diff</c> and <c>docker export</c>.</summary>
internal static class ContainerFileEndpoints
{
    internal const string StatHeader = "X-Docker-Container-Path-Stat",
        Archive = "application/x-tar";

    public static void Map(IEndpointRouteBuilder routes, ContainerEngine engine)
    {
        routes.MapMethods("/containers/{id}/archive", ["HEAD"], context => StatAsync(context, engine));
        routes.MapGet("/containers/{id}/archive", context => ReadAsync(context, engine));
        routes.MapPut("/containers/{id}/archive", context => WriteAsync(context, engine));
        routes.MapGet("/containers/{id}/export", context => ExportAsync(context, engine));
        routes.MapGet("/containers/{id}/changes", context => ChangesAsync(context, engine));
    }

    private static Task StatAsync(HttpContext context, ContainerEngine engine) => WithFilesAsync(context, engine, (_, files) =>
        {
            SetStat(context, files);
            return Task.CompletedTask;
        });

    private static Task ReadAsync(HttpContext context, ContainerEngine engine) =>
        WithFilesAsync(context, engine, async (container, files) =>
        {
            SetStat(context, files);
            context.Response.ContentType = Archive;
            await context.WriteBlockingAsync(output => files.WriteArchive(context.QueryString("path"), output));
            engine.Publish(container, "archive-path");
        });

    private static async Task WriteAsync(HttpContext context, ContainerEngine engine)
    {
        var keepKinds = context.QueryBool("noOverwriteDirNonDir");
        var asUser = context.QueryBool("copyUIDGID");
        await WithFilesAsync(context, engine, async (container, files) =>
        {
            await context.ReadBlockingAsync(body => files.Extract(context.QueryString("path"), body, keepKinds, asUser));
            engine.Publish(container, "extract-to-dir");
        });
        await context.SendEmptyAsync(StatusCodes.Status200OK);
    }

    private static async Task ExportAsync(HttpContext context, ContainerEngine engine)
    {
        var container = Container(context, engine);
        using var root = await engine.Files.LeaseRootAsync(container);
        context.Response.ContentType = "application/octet-stream";
        await ContainerFileAccess.ReadAsync(container, context.RouteString("id"), () =>
            context.WriteBlockingAsync(output => engine.Files.Export(container, root, output))
        );
    }

    private static async Task ChangesAsync(HttpContext context, ContainerEngine engine)
    {
        var changes = await engine.Files.ChangesAsync(Container(context, engine), context.RouteString("id"));

        // Docker returns null instead of an empty list.
        await context.WriteJsonAsync(changes.Count > 0 ? changes : null!, EngineJson.Default.IReadOnlyListFileSystemChange);
    }

    private static async Task WithFilesAsync(HttpContext context, ContainerEngine engine, Func<Container, ContainerFiles, Task> use)
    {
        var (container, named) = (Container(context, engine), context.RouteString("id"));
        ContainerFiles.CheckPath(context.QueryString("path"));
        using var files = await engine.Files.OpenAsync(container, named);
        await ContainerFileAccess.ReadAsync(container, named, () => use(container, files));
    }

    private static void SetStat(HttpContext context, ContainerFiles files) =>
        context.Response.Headers[StatHeader] = Convert.ToBase64String(
            JsonSerializer.SerializeToUtf8Bytes(files.Stat(context.QueryString("path")), EngineJson.Default.PathStat)
        );

    private static Container Container(HttpContext context, ContainerEngine engine) => ContainerEndpoints.GetContainer(context, engine);
}
