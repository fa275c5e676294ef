using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Engine.Containers;
using Swarm.Images;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Inventory;

namespace Swarm.Api.Volumes;

/// <summary>The routes below /swarm/volumes, an extension of Docker's API (docs/reference/volumes.md#api).</summary>
public static class ClusterVolumeEndpoints
{
    private const string Wait = "wait",
        Failover = "failover";

    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        routes.MapGet("/swarm/volumes", context => ListAsync(context, access));
        routes.MapGet("/swarm/volumes/{name}", context => InspectAsync(context, access));
        routes.MapDelete("/swarm/volumes/{name}", context => RemoveAsync(context, access));
        routes.MapPost("/swarm/volumes/{name}/fill", context => WithBodyAsync(context, () => FillAsync(context, access)));
        routes.MapPost("/swarm/volumes/{name}/move", context =>
            BeginAsync(context, access.Tasks.Volumes.MoveAsync(NameOf(context), NodeOf(context), context.RequestAborted))
        );
        routes.MapPost("/swarm/volumes/{name}/adopt", context =>
            BeginAsync(
                context,
                access.Tasks.Volumes.AdoptAsync(NameOf(context), NodeOf(context), context.QueryString("copy"), context.RequestAborted)
            )
        );
        routes.MapPost("/swarm/volumes/{name}/promote", context =>
            BeginAsync(context, access.Tasks.Volumes.PromoteAsync(NameOf(context), context.RequestAborted))
        );
        routes.MapPost("/swarm/volumes/{name}/reset", context => ReplaceAsync(context, access, archive: null));
        routes.MapPost("/swarm/volumes/{name}/replace", context => ReplaceAsync(context, access, context.Request.Body));
        routes.MapPost("/swarm/volumes/{name}/discard", context => DiscardAsync(context, access));
        routes.MapPost("/swarm/volumes/{name}/export", context => ExportAsync(context, access, VolumeArchiveEndpoints.ExportOf(context)));
        routes.MapGet("/swarm/volume-policy", context => ShowPolicyAsync(context, access));
        routes.MapPost("/swarm/volume-policy", context => SetPolicyAsync(context, access));
    }

    public static ClusterVolume Write(VolumeStatus volume, DateTimeOffset now) =>
        new(
            volume.Id,
            volume.Name,
            volume.NodeId,
            volume.Node,
            volume.State,
            volume.Size,
            volume.Users,
            volume.NoteAt(now),
            volume.Error,
            volume.Path,
            volume.Labels?.ToDictionary()
        )
        {
            ArrivalNodeID = WireValues.NullIfEmpty(volume.ArrivalNodeId),
            HasDriverOptions = volume.HasDriverOptions,
            CopyID = volume.CopyId,
            DataID = volume.DataId,
            Generation = volume.Generation,
            ModifiedAt = volume.ModifiedAt,
            TakenAt = volume.Standby?.TakenAt,
            FreezeSeconds = volume.Standby?.Freeze.TotalSeconds,
        };

    private static string NameOf(HttpContext context) => context.RouteString("name");

    internal static string NodeOf(HttpContext context)
    {
        if (context.QueryString("node") is not { Length: > 0 } node)
        {
            throw EngineException.BadRequest("a node is required");
        }

        return node;
    }

    private static async Task ListAsync(HttpContext context, ManagerAccess access)
    {
        var filters = Filters.Read(context, "name", "label", "node", "state");
        var (volumes, missing) = await access.Tasks.Volumes.ListAsync(context.QueryParsedBool("size"), context.RequestAborted);
        var shown = volumes
            .Select(volume => Write(volume, access.Time.GetUtcNow()))
            .Where(volume =>
                filters.Pattern("name", volume.Name)
                && filters.ExactLabels("label", volume.Labels ?? [])
                && (filters.Exact("node", volume.Node) || filters.Exact("node", volume.NodeID))
                && filters.Exact("state", volume.State)
            );
        await context.WriteJsonAsync(new ClusterVolumeList([.. shown], missing), SwarmJson.Default.ClusterVolumeList);
    }

    private static async Task InspectAsync(HttpContext context, ManagerAccess access) =>
        await context.WriteJsonAsync(
            Write(await access.Tasks.Volumes.InspectAsync(NameOf(context), context.RequestAborted), access.Time.GetUtcNow()),
            SwarmJson.Default.ClusterVolume
        );

    private static async Task ReplaceAsync(HttpContext context, ManagerAccess access, Stream? archive)
    {
        if (archive is not null)
        {
            var start = await context.Request.BodyReader.ReadAsync(context.RequestAborted);
            var isEmpty = start.Buffer.IsEmpty;
            context.Request.BodyReader.AdvanceTo(start.Buffer.Start);
            if (isEmpty)
            {
                throw EngineException.BadRequest("the body must be a tar archive");
            }
        }

        var how = new Replacement(
            VolumeArchiveEndpoints.DataIdOf(context),
            context.QueryString("joins"),
            context.QueryParsedBool("hold"),
            context.QueryString("prefer")
        );
        await WithBodyAsync(context, () =>
            BeginAsync(
                context,
                access.Tasks.Volumes.ReplaceAsync(NameOf(context), context.QueryString("node"), archive, how, context.RequestAborted)
            )
        );
    }

    private static async Task FillAsync(HttpContext context, ManagerAccess access)
    {
        await access.Tasks.Volumes.FillAsync(
            NameOf(context),
            (context.QueryString("stack"), context.QueryString("path")),
            NodeOf(context),
            context.QueryParsedBool("replace"),
            new Replacement(Joins: context.QueryString("joins"), IsHeld: context.QueryParsedBool("hold")),
            context.Request.Body,
            context.RequestAborted
        );
        await context.SendEmptyAsync();
    }

    /// <summary>Reads the whole body before a refusal, because a client that still sends would only see a broken connection.</summary>
    internal static async Task WithBodyAsync(HttpContext context, Func<Task> answer)
    {
        try
        {
            await answer();
        }
        catch (ControlException)
        {
            await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
            throw;
        }
    }

    /// <summary>A name that this engine has means its own volume, as in Docker. Only a recorded one needs a leader.</summary>
    private static async Task RemoveAsync(HttpContext context, ManagerAccess access)
    {
        var name = NameOf(context);
        var map = new VolumeMap(access.IsManager ? access.Store.View : Store.StoreView.Empty);
        var holders = map.Named(name).Select(volume => volume.NodeId).Where(id => id.Length > 0).ToList();
        if (!access.IsManager || (context.QueryParsedBool("local") && !holders.Contains(access.NodeId)))
        {
            string[] others = [.. holders.Select(id => $"the data of volume {name} stays on node {map.NameOfNode(id)}")];
            await context.WriteJsonAsync(new VolumeRemoved(IsLeftToNode: true, others), StackJson.Default.VolumeRemoved);
            return;
        }

        var removal = new VolumeRemoval(access.Store, access.Tasks.Volumes, access.Time);
        var warnings = await removal.RemoveAsync(
            name,
            context.QueryParsedBool("force"),
            context.QueryParsedBool("all"),
            context.RequestAborted
        );
        await context.WriteJsonAsync(new VolumeRemoved(IsLeftToNode: false, [.. warnings]), StackJson.Default.VolumeRemoved);
    }

    private static async Task BeginAsync(HttpContext context, Task<(string VolumeId, string NodeId)> beginning)
    {
        var (volumeId, nodeId) = await beginning;
        await context.WriteJsonAsync(
            new ClusterVolumeChange(volumeId, nodeId),
            SwarmJson.Default.ClusterVolumeChange,
            StatusCodes.Status202Accepted
        );
    }

    private static async Task DiscardAsync(HttpContext context, ManagerAccess access)
    {
        await access.Tasks.Volumes.DiscardAsync(
            NameOf(context),
            NodeOf(context),
            context.QueryString("copy"),
            context.QueryParsedBool("force"),
            context.RequestAborted
        );
        await context.SendEmptyAsync();
    }

    internal static Task ExportAsync(HttpContext context, ManagerAccess access, ExportRequest export)
    {
        context.Response.ContentType = "application/x-tar";
        return access.Tasks.Volumes.ExportAsync(
            export.Names,
            NodeOf(context),
            (export.Pause, export.PauseLimit, export.IsSparse, export.ReportsFreeze),
            context.Response.Body,
            context.RequestAborted
        );
    }

    private static async Task ShowPolicyAsync(HttpContext context, ManagerAccess access)
    {
        var view = await access.ReadAsync(context.RequestAborted);
        await context.WriteJsonAsync(
            new VolumePolicy(view.Cluster?.WaitsForVolumes == true ? Wait : Failover),
            SwarmJson.Default.VolumePolicy
        );
    }

    private static async Task SetPolicyAsync(HttpContext context, ManagerAccess access)
    {
        var policy = (await context.ReadJsonAsync(SwarmJson.Default.VolumePolicy))?.Policy;
        if (policy is not (Wait or Failover))
        {
            throw EngineException.BadRequest($"invalid policy \"{policy}\": expected {Wait} or {Failover}");
        }

        await access.Tasks.Volumes.SetPolicyAsync(policy == Wait, context.RequestAborted);
        await context.SendEmptyAsync();
    }
}
