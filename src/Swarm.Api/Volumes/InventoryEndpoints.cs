using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Inventory;
using Swarm.Manager.Membership;
using Swarm.Store;

namespace Swarm.Api.Volumes;

/// <summary>The routes below /swarm/data, an extension of Docker's API (docs/reference/inventory.md).</summary>
public static class InventoryEndpoints
{
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        routes.MapGet("/swarm/data", context => ListAsync(context, access));
        routes.MapPost("/swarm/data/saved", context => RecordAsync(context, access));
        routes.MapPost("/swarm/data/release", context => ReleaseAsync(context, access));
        routes.MapPost("/swarm/data/export", context => ExportAsync(context, access));
        routes.MapPost("/swarm/data/import", context => ClusterVolumeEndpoints.WithBodyAsync(context, () => ImportAsync(context, access)));
    }

    /// <param name="nodeId"><c>null</c> for all nodes.</param>
    public static DataEntry[] EntriesOf(StoreView view, string? nodeId)
    {
        var data = new DataInventory(view);
        var entries =
            from item in nodeId is null ? data.All : data.On(nodeId)
            from holder in item.Holders.DefaultIfEmpty("")
            where holder == (nodeId ?? holder)
            select (item.Kind, Entry: Write(data, item, holder));
        return [.. entries.OrderBy(row => (row.Entry.Node, row.Kind, row.Entry.Name)).Select(row => row.Entry)];
    }

    private static DataEntry Write(DataInventory data, DataItem item, string nodeId)
    {
        var view = data.View;
        var others = item.Holders.Where(id => id != nodeId && DataItem.IsInReach(view, id)).ToArray();
        var (remains, nodes, at) = item.FallbackWithout(view, nodeId) switch
        {
            _ when item.IsOnServer => (DataEntry.OnServer, [], null),
            _ when item.Parts.All(holders => holders.Any(others.Contains)) => ("current", others, null),
            null => ("nothing", [], null),
            { NodeId: "" } backup => (backup.Kind, [], backup.At),
            var copy => (copy.Kind, new[] { copy.NodeId }, (DateTimeOffset?)copy.At),
        };
        var volume = item.Kind == DataKind.Volume ? view.Volumes.Find(item.Id) : null;
        return new(
            item.KindName,
            item.Id,
            item.Name,
            [.. item.Users.Select(user => new DataNeed(user.Service, [.. user.Revisions]))],
            data.Map.NameOfNode(nodeId),
            item.BackedUpAt,
            remains,
            [.. nodes.Select(data.Map.NameOfNode).Order()],
            at
        )
        {
            IsOnManagers = item.IsContent,
            SetFile = volume?.Backup?.SetFile,
            NodeID = nodeId,
            Slots = [.. data.SlotsOf(item, nodeId)],
            IsInUse = data.IsInUse(item),
        };
    }

    private static async Task ListAsync(HttpContext context, ManagerAccess access)
    {
        var (now, view) = (access.Time.GetUtcNow(), access.Store.View);
        if (!context.QueryParsedBool("local"))
        {
            view = await access.ReadAsync(context.RequestAborted);
        }

        var nodeId = context.QueryString("node") is [_, ..] name ? view.Node(name).Id : null;
        var data = new DataInventory(view);
        var list = new DataList(
            EntriesOf(view, nodeId),
            [.. data.Stranded().Select(item => item.Description).Distinct()],
            [.. data.OutsideImages()],
            now,
            view.Index,
            ClusterRecovery.LastChange(view, DateTimeOffset.MaxValue),
            view.Cluster?.RecoveredState
        );
        await context.WriteJsonAsync(list, InventoryJson.Default.DataList);
    }

    private static async Task RecordAsync(HttpContext context, ManagerAccess access)
    {
        var control = new InventoryControl(access.Store);
        var saved = await context.ReadJsonAsync(InventoryJson.Default.SavedData);
        if (saved is null || saved.At == default)
        {
            throw EngineException.BadRequest("the time of the backup is missing");
        }

        if (saved.Volume is { } volume)
        {
            var backup = new Model.VolumeBackup
            {
                At = saved.At,
                DataId = saved.DataID ?? "",
                SetFile = saved.SetFile ?? "",
            };
            await control.RecordVolumeAsync(volume, saved.NodeID is [_, ..] ? saved.NodeID : access.NodeId, backup, context.RequestAborted);
        }
        else
        {
            await control.RecordSetAsync(saved.At, saved.IsComplete, context.RequestAborted);
        }

        await context.SendEmptyAsync();
    }

    private static async Task ReleaseAsync(HttpContext context, ManagerAccess access)
    {
        var (control, name, cancellation) = (new InventoryControl(access.Store), context.QueryString("name"), context.RequestAborted);
        if (context.QueryString("node") is not [_, ..] node)
        {
            await control.GiveUpAsync(name, cancellation);
        }
        else if (context.QueryParsedBool("restored"))
        {
            await control.RecordRestoreAsync(name, node, cancellation);
        }
        else
        {
            await control.LocateAsync(name, node, (host, data) => access.Tasks.Paths.HasAsync(host, data, cancellation), cancellation);
        }

        await context.SendEmptyAsync();
    }

    private static Task ExportAsync(HttpContext context, ManagerAccess access)
    {
        var (export, view) = (VolumeArchiveEndpoints.ExportOf(context, context.QueryString("name")), access.Store.View);
        var node = VolumeControl.NodeOf(view, ClusterVolumeEndpoints.NodeOf(context));
        var known = new DataInventory(view).On(node.Id).Select(item => item.Name);
        if (export.Names.Except(export.Volumes).Except(known).FirstOrDefault() is { } path)
        {
            throw EngineException.NotFound($"no service has data in {path} on node {node.Description.Hostname}: see `swarm node data`");
        }

        return ClusterVolumeEndpoints.ExportAsync(context, access, export);
    }

    private static async Task ImportAsync(HttpContext context, ManagerAccess access)
    {
        var labels = context.Request.Query["label"].OfType<string>().Select(label => label.Split('=', 2)).DistinctBy(pair => pair[0]);
        var fill = new Restoration(
            context.QueryString("name"),
            labels.ToDictionary(pair => pair[0], pair => pair.ElementAtOrDefault(1) ?? ""),
            VolumeArchiveEndpoints.DataIdOf(context),
            context.QueryParsedBool("device"),
            context.QueryParsedBool("dryRun")
        );
        if (fill.Name.Length == 0 || fill.Name.Contains('\0', StringComparison.Ordinal))
        {
            throw new ControlException(400, "a volume or an absolute path is required");
        }

        var node = ClusterVolumeEndpoints.NodeOf(context);
        if (!await access.Tasks.Volumes.TryFillAsync(fill, node, context.Request.Body, context.RequestAborted))
        {
            throw new ControlException(StatusCodes.Status412PreconditionFailed, $"{fill.Name} on node {node} is not empty");
        }

        await context.SendEmptyAsync();
    }
}
