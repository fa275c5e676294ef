using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Engine;
using Swarm.Engine.Archives;
using Swarm.Engine.Containers;

namespace Swarm.Api.Volumes;

/// <summary>
/// Extensions of Docker's API. POST /volumes/{name}/export?pause=true returns the content as a tar archive, and POST
/// /volumes/{name}/import fills an empty volume from one. Read-only proxies of the API would let a GET through.
/// </summary>
internal static class VolumeArchiveEndpoints
{
    /// <summary>Each write wakes threads here and in the client, which costs more than copying its bytes.</summary>
    private const int WriteSize = 1 << 20;

    internal static void Map(IEndpointRouteBuilder routes, ContainerEngine engine)
    {
        routes.MapPost("/volumes/{name}/export", context => ExportAsync(context, engine));
        routes.MapPost("/volumes/{name}/import", context => ImportAsync(context, engine));
    }

    private static async Task ExportAsync(HttpContext context, ContainerEngine engine)
    {
        var name = context.RouteString("name");
        if (!context.QueryParsedBool("pause"))
        {
            await WriteAsync(context, engine, name);
            return;
        }

        await using var frozen = await engine.Freezer.FreezeVolumeAsync(name, context.RequestAborted);
        var writing = WriteAsync(context, engine, name);
        if (await Task.WhenAny(writing, engine.Freezer.ShuttingDown) != writing)
        {
            context.Abort();
        }

        await writing;
    }

    private static Task WriteAsync(HttpContext context, ContainerEngine engine, string name)
    {
        var listsChanges = context.QueryParsedBool("changes");
        context.Response.ContentType = "application/x-tar";

        // The kernel enlarges only the buffers of TCP by itself.
        if (context.Features.Get<IConnectionSocketFeature>()?.Socket is { AddressFamily: AddressFamily.Unix } socket)
        {
            socket.SendBufferSize = WriteSize;
        }

        return context.WriteBlockingAsync(body =>
        {
            var output = new BufferedStream(body, WriteSize);
            var changed = new ChangedFiles();
            engine.VolumeArchives.Write(name, output, changed);
            if (listsChanges)
            {
                changed.WriteTo(output);
            }

            output.Flush();
        });
    }

    private static async Task ImportAsync(HttpContext context, ContainerEngine engine)
    {
        var name = context.RouteString("name");
        if (engine.VolumeUsers.Of(name).FirstOrDefault(container => container.State.IsRunning) is { } user)
        {
            throw EngineException.Conflict($"volume {name} is in use by the running container {user.Id}");
        }

        await context.ReadBlockingAsync(body => engine.VolumeArchives.Fill(name, body, context.RequestAborted));
        await context.SendEmptyAsync();
    }
}
