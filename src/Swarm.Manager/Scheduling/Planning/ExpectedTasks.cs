using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Restart;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>Finds the tasks that a certain node is about to get, so that the scheduler does not fill it before they exist.</summary>
internal static class ExpectedTasks
{
    private static readonly TableIndex<Service> PerNode = TableIndex<Service>.Where(service =>
        service.Spec.Mode.IsPerNode() && service is { PendingDelete: false, Job: not { IsHeld: true } }
    );

    private static readonly TableIndex<ServiceVolume> Moving = TableIndex<ServiceVolume>.Where(volume =>
        volume.Move is { } move && move.TargetNodeId != volume.NodeId
    );

    /// <summary>Returns models of those that need room, with their nodes' ids. Those that have run there before come first.</summary>
    internal static List<SwarmTask> On(StoreView view, IEnumerable<NodeInfo> nodes)
    {
        var ofNodes = view.Services.In(PerNode).SelectMany(service => OfNodes(view, service, nodes)).OrderByDescending(one => one.HasRun);
        var ofMoves =
            from volume in view.Volumes.In(Moving)
            from user in new VolumeMap(view).UsersOf(volume)
            select KeptPlaces.WithPorts(view, user) with
            {
                NodeId = volume.Move!.TargetNodeId,
            };
        return
        [
            .. ofNodes.Select(one => one.Task).Concat(ofMoves.DistinctBy(user => (user.ServiceId, user.Slot))).Where(KeptPlaces.NeedsRoom),
        ];
    }

    /// <summary>An unfinished update may never reach a node, so then only the task that the node had is expected back.</summary>
    private static IEnumerable<(SwarmTask Task, bool HasRun)> OfNodes(StoreView view, Service service, IEnumerable<NodeInfo> nodes)
    {
        var current = new UpdateTerms(service).IsUnfinished ? null : KeptPlaces.WithPorts(view, VolumeMap.Prototype(service, 0));
        if (current is not null && !KeptPlaces.NeedsRoom(current))
        {
            yield break;
        }

        ILookup<string, SwarmTask>? slots = null;
        foreach (var node in nodes.Where(node => node.PlacesOf(service.Id) == 0 && NodeHealth.TakesTasks(node.Node)))
        {
            slots ??= view.TasksOfService(service.Id)
                .Where(task => task.JobIteration == service.Job?.Iteration && !task.IsWithdrawn)
                .OrderBy(task => task.Meta.CreatedAt)
                .ToLookup(task => task.NodeId);
            var earlier = slots[node.Id].LastOrDefault(task => task.Status.State >= TaskState.Assigned);
            if ((current ?? earlier) is { } task && GetsTask(service, slots[node.Id]) && VolumeMap.Suits(task, node.Node))
            {
                yield return (task with { NodeId = node.Id }, earlier is not null);
            }
        }
    }

    private static bool GetsTask(Service service, IEnumerable<SwarmTask> slot) =>
        slot.LastOrDefault() switch
        {
            null => true,
            { JobIteration: not null, Status.State: TaskState.Complete } => false,
            { DesiredState: <= TaskState.Running } live => live.Status is { State: TaskState.New, Obstacle: TaskObstacle.None },
            { JobIteration: not null } last when NodeHealth.EndedByItself(last) => RestartRules.Allows(
                RestartRules.PolicyOf(service.Spec),
                last,
                slot
            ),
            var last => !NodeHealth.EndedByItself(last) || RestartRules.Allows(last.Spec.Restart, last, slot),
        };
}
