using System.Globalization;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Engine.Containers;
using Swarm.Engine.Volumes;
using Swarm.Images;

namespace Swarm.Api.Volumes;

/// <summary>
/// Extensions of Docker's API. POST /volumes/{name}/export?pause=true returns the content as a tar archive, and POST
/// /volumes/{name}/import fills an empty volume from one. Read-only proxies of the API would let a GET through.
/// </summary>
internal static class VolumeArchiveEndpoints
{
    internal static void Map(IEndpointRouteBuilder routes, ContainerEngine engine)
    {
        routes.MapPost("/volumes/{name}/export", context => ExportAsync(context, engine));
        routes.MapPost("/volumes/{name}/import", context => ImportAsync(context, engine));
    }

    /// <summary>Refuses paths, because whoever may read volumes need not be allowed to read the machine.</summary>
    internal static ExportRequest ExportOf(HttpContext context)
    {
        var request = ExportOf(context, context.RouteString("name"));
        if (request.Names.FirstOrDefault(HostPath.IsPath) is { } path)
        {
            throw EngineException.NotFound($"get {path}: no such volume");
        }

        return request;
    }

    internal static ExportRequest ExportOf(HttpContext context, string first)
    {
        var limit = context.QueryString("pauseLimit");
        if (!int.TryParse(limit, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) && limit.Length > 0)
        {
            throw EngineException.BadRequest("pauseLimit must be a number of seconds");
        }

        return new ExportRequest(
            [first, .. context.Request.Query["with"].OfType<string>()],
            context.QueryParsedBool("pause"),
            seconds > 0 ? TimeSpan.FromSeconds(seconds) : null,
            context.QueryParsedBool("sparse"),
            context.QueryParsedBool("changes")
        )
        {
            ReportsFreeze = context.QueryParsedBool("report"),
        };
    }

    /// <summary>Returns the identity of the data in an uploaded archive, or empty.</summary>
    internal static string DataIdOf(HttpContext context)
    {
        var id = context.QueryString("data");
        if (id.Length > 0 && !VolumeStore.IsId(id))
        {
            throw EngineException.BadRequest("data must be the identity of a volume's data, which has 24 hexadecimal digits");
        }

        return id;
    }

    private static async Task ExportAsync(HttpContext context, ContainerEngine engine)
    {
        var request = ExportOf(context);
        context.Response.ContentType = "application/x-tar";

        // The kernel enlarges only the buffers of TCP by itself.
        if (context.Features.Get<IConnectionSocketFeature>()?.Socket is { AddressFamily: AddressFamily.Unix } socket)
        {
            socket.SendBufferSize = VolumeExporter.WriteSize;
        }

        var writing = context.WriteBlockingAsync(body => engine.VolumeExporter.Export(request, body, context.RequestAborted));
        if (request.Pause && await Task.WhenAny(writing, engine.Freezer.ShuttingDown) != writing)
        {
            context.Abort();
        }

        await writing;
    }

    private static async Task ImportAsync(HttpContext context, ContainerEngine engine)
    {
        var (name, dataId) = (context.RouteString("name"), DataIdOf(context));
        if (engine.VolumeUsers.Of(name).FirstOrDefault(container => container.State.IsRunning) is { } user)
        {
            throw EngineException.Conflict($"volume {name} is in use by the running container {user.Id}");
        }

        await context.ReadBlockingAsync(body => engine.VolumeArchives.Fill(name, body, context.RequestAborted));
        if (dataId.Length > 0)
        {
            engine.Volumes.MarkRestored(name, dataId);
        }

        await context.SendEmptyAsync();
    }
}
