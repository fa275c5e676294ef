using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Manager.Inventory;

/// <summary>What a backup must know about a piece of data, and what it has recorded.</summary>
public sealed partial class DataInventory
{
    /// <summary>Returns the slots whose tasks on a node mount an item. All data of a slot is saved in one freeze.</summary>
    public IEnumerable<string> SlotsOf(DataItem item, string nodeId)
    {
        if (item.IsContent || View.Nodes.Find(nodeId) is not { } node)
        {
            return [];
        }

        var slots =
            from user in item.Users
            let service = View.Services.FindByName(user.Service)
            where service is not null
            from task in View.TasksOfService(service.Id)
            where task.NodeId == nodeId && task.Status.State <= TaskState.Running
            where
                NamedVolume.NamesIn(task).Contains(item.Name)
                || SourcesOf(task).Any(source => ServiceNeeds.Expand(service, source, task.Slot, node) == item.Name)
            select task.Slot > 0 ? $"{task.ServiceName}.{task.Slot}" : task.ServiceName;
        return slots.Distinct();
    }

    /// <summary>Returns false if only earlier revisions need an item, or none.</summary>
    public bool IsInUse(DataItem item) =>
        item.Users.Any(user => View.Services.FindByName(user.Service) is { } service && user.Revisions.Contains(service.History.Current));

    private static IEnumerable<string> SourcesOf(SwarmTask task) =>
        task.Spec.Container.Mounts.SelectMany(mount => new[] { mount.Source, MountClass.SourceOf(mount) });

    private IEnumerable<DataItem> WithBackups(IEnumerable<DataItem> ofNodes)
    {
        var times = (View.Cluster?.NodeDataBackups ?? []).ToLookup(saved => (saved.Name, saved.NodeId), saved => (DateTimeOffset?)saved.At);
        return ofNodes.Select(item => item with { BackedUpAt = item.BackedUpAt ?? item.Holders.Max(id => times[(item.Name, id)].Max()) });
    }
}
