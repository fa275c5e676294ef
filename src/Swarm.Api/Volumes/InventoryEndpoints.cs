using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Engine;
using Swarm.Manager.Inventory;
using Swarm.Manager.Membership;
using Swarm.Manager.Requests;
using Swarm.Store;

namespace Swarm.Api.Volumes;

/// <summary>The routes below /swarm/data, an extension of Docker's API (docs/reference/inventory.md).</summary>
internal static class InventoryEndpoints
{
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        routes.MapGet("/swarm/data", context => ListAsync(context, access));
        routes.MapPost("/swarm/data/saved", context => RecordAsync(context, access));
        routes.MapPost("/swarm/data/release", context => ReleaseAsync(context, access));
    }

    /// <param name="nodeId"><c>null</c> for all nodes.</param>
    internal static DataEntry[] EntriesOf(StoreView view, string? nodeId)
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
        if (context.QueryString("node") is [_, ..] node)
        {
            await control.LocateAsync(name, node, (host, data) => access.Tasks.Paths.HasAsync(host, data, cancellation), cancellation);
        }
        else
        {
            await control.GiveUpAsync(name, cancellation);
        }

        await context.SendEmptyAsync();
    }
}
