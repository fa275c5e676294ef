using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Manager.Inventory;

/// <summary>The data that has no record of its own.</summary>
public sealed partial class DataInventory
{
    /// <summary>Lists those that end with their tasks. The others have records.</summary>
    private IEnumerable<DataItem> AnonymousVolumes() =>
        from task in view.Tasks
        where task is { DesiredState: TaskState.Running, Status: { State: <= TaskState.Running, Container.AnonymousVolumes.Length: > 0 } }
        from service in new[] { view.Services.Find(task.ServiceId) }.OfType<Service>()
        from volume in KeptVolumes.UsedBy(task)
        let mount = MountClass.Of(service.Spec, MountClass.At(task.Spec, volume.Target))
        where mount is { HoldsData: true, Place: not MountPlace.Path } && !Map.Named(volume.Name).Any()
        select new DataItem(
            DataKind.AnonymousVolume,
            $"{task.Id}:{volume.Target}",
            TerminalText.Printable(volume.Name),
            [new(task.ServiceName, [task.Revision])],
            [
                [task.NodeId],
            ]
        );

    /// <summary>Lists the paths and devices on which tasks have run, also those of removed services. A file server's count once.</summary>
    private IEnumerable<DataItem> BindMounts()
    {
        var onDisks =
            from node in view.Nodes
            from key in node.BindData.Union(node.SharedBinds)
            select EntryOf(node, key) into entry
            group entry by (entry.Name, entry.NodeId) into same
            select ItemOf([.. same]);
        var onServers =
            from node in view.Nodes.OrderByDescending(node => DataItem.IsInReach(view, node.Id))
            from key in node.ServerData
            select EntryOf(node, key) into entry
            group entry by entry.Name into same
            select ItemOf([.. same]) with
            {
                IsOnServer = true,
            };
        return onDisks.Concat(onServers).Where(item => item.Name.Length > 0);
    }

    private static DataItem ItemOf(List<Entry> same) =>
        new(
            same[0].Name.StartsWith('/') ? DataKind.BindMount : DataKind.LocalVolume,
            $"{same[0].Name}@{same[0].NodeId}",
            same[0].Name,
            UsersOf(same.SelectMany(entry => entry.Needs)),
            [
                [same[0].NodeId],
            ]
        );

    private Entry EntryOf(Node node, string key)
    {
        var (name, slot, source) = BindHome.Parse(key);
        var service = view.Services.FindByName(name);
        var removed = view.Cluster?.RemovedServices.FirstOrDefault(removed => removed.Annotations.Name == name)?.Annotations;
        var owner = service ?? new() { Spec = new() { Annotations = removed ?? new() { Name = name } } };
        var needs = service is null ? [] : ServiceNeeds.Of(service).Where(need => need.Source == source && need.Kind != DataKind.Image);
        return new(node.Id, ServiceNeeds.Expand(owner, source, slot, node), needs);
    }

    private sealed record Entry(string NodeId, string Name, IEnumerable<Need> Needs);
}
