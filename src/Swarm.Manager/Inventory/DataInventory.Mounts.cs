using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;

namespace Swarm.Manager.Inventory;

internal sealed partial class DataInventory
{
    /// <summary>Lists those that end with their tasks. The others have records.</summary>
    private IEnumerable<DataItem> AnonymousVolumes() =>
        from task in view.Tasks
        where task is { DesiredState: TaskState.Running, Status: { State: <= TaskState.Running, Container.AnonymousVolumes.Length: > 0 } }
        where !VolumeLabel.IsDisposable(task.ServiceLabels)
        let kept = KeptVolumes.UsedBy(task).Where(volume => Map.Named(volume.Name).Any()).Select(volume => volume.Target)
        from target in task.Status.Container!.AnonymousVolumes.Split('\n').Except(kept)
        select new DataItem(
            DataKind.AnonymousVolume,
            $"{task.Id}:{target}",
            TerminalText.Printable(target),
            [new(task.ServiceName, [task.Revision])],
            [
                [task.NodeId],
            ]
        );

    private IEnumerable<DataItem> BindMounts() =>
        from node in view.Nodes
        from key in node.BindData.Union(node.SharedBinds)
        let bind = BindHome.Parse(key)
        let service = view.Services.FindByName(bind.Service)
        where service is { PendingDelete: false }
        let users = UsersOf(ServiceNeeds.Of(service).Where(need => need.Kind == DataKind.BindMount && need.Source == bind.Source))
        where users.Count > 0
        select new DataItem(
            DataKind.BindMount,
            $"{key}@{node.Id}",
            ServiceNeeds.Expand(service, bind.Source, bind.Slot, node),
            users,
            [
                [node.Id],
            ]
        );
}
