using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Inventory;

/// <summary>Reports needed data that no node provides. Volumes that stay with their tasks have conditions of their own.</summary>
internal static class DataConditions
{
    internal const string Topic = "lost data";

    internal static IEnumerable<Condition> Of(StoreView view) => [.. OfContent(new DataInventory(view)), .. OfRestore(view)];

    private static IEnumerable<Condition> OfContent(DataInventory data) =>
        from item in data.Content(holders => IsLost(data.View, holders))
        where item.IsNeeded
        from holders in item.Parts.Where(holders => IsLost(data.View, holders)).Take(1)
        let starts = holders.Where(id => data.View.Nodes.Find(id) is not null).Select(id => $"start node {data.Map.NameOfNode(id)}")
        let remedy = string.Join(", or ", starts.Append(item.Kind == DataKind.Repository ? "push its images again" : "deploy it again"))
        select Condition.Failure(Topic, item.Id, $"no running node has all of {item.Description}", remedy) with
        {
            IsWarning = item.Kind != DataKind.Repository && !data.IsInUse(item),
        };

    private static bool IsLost(StoreView view, IEnumerable<string> holders) => !holders.Any(id => DataItem.IsInReach(view, id));

    private static IEnumerable<Condition> OfRestore(StoreView view) =>
        from data in view.Cluster?.AwaitedData ?? []
        where data.NodeId.Length == 0 && data.IsMountedBy(view.Services.FindByName(data.Service))
        group data by (data.Service, data.Reference) into same
        let data = same.First()
        select Condition.Failure(
            Topic,
            data.Reference,
            $"service {data.Service} waits for {data.Reference}, which was not restored",
            data.Remedy
        );
}
