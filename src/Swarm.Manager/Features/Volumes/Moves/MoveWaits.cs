using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>What a move waits for: its turn, the other replicas of its services, and the stop of its tasks.</summary>
internal static class MoveWaits
{
    /// <summary>Maximum number of moves that copy while their tasks run. Others wait their turn.</summary>
    internal const int MaxCopying = 4;

    /// <summary>Time that a move waits for other replicas of its services to come up. They may never do.</summary>
    internal static readonly TimeSpan ReplicaPatience = TimeSpan.FromMinutes(2);

    /// <summary>Returns the volumes of each move that can be carried out, by its id.</summary>
    internal static ILookup<string, ServiceVolume> Open(StoreView view) =>
        view
            .Volumes.Where(volume => view.PhaseOf(volume) is VolumePhase.Copying or VolumePhase.Stopping)
            .ToLookup(volume => volume.Move!.Id);

    /// <summary>Returns the ids of the moves that may begin beside those that run.</summary>
    internal static List<string> Admitted(ILookup<string, ServiceVolume> moves, IEnumerable<string> running)
    {
        var all = running.ToList();
        var begun = all.Count;
        foreach (var move in moves.Select(volumes => volumes.First().Move!).OrderBy(move => !move.IsStopping))
        {
            var busy = all.SelectMany(id => moves[id]).SelectMany(MoveSteps.TurnsOf);
            var hasTurn = all.Count < MaxCopying && !busy.Intersect(moves[move.Id].SelectMany(MoveSteps.TurnsOf)).Any();
            if (!all.Contains(move.Id) && (hasTurn || move.IsStopping))
            {
                all.Add(move.Id);
            }
        }

        return all[begun..];
    }

    /// <summary>A replicated database must not lose two members at once.</summary>
    internal static bool AreOtherReplicasUp(StoreView view, List<ServiceVolume> volumes)
    {
        var map = new VolumeMap(view);
        var running = volumes
            .SelectMany(volume => map.MountersOf(volume.Name, volume.NodeId))
            .Where(task => task.Status.State == TaskState.Running)
            .ToList();
        var others = volumes
            .SelectMany(map.UsersOf)
            .SelectMany(user => view.TasksOfService(user.ServiceId).Where(task => task.Slot != user.Slot));
        return running.Count == 0 || !(others.Any(task => IsComingUp(map, task)) || running.Exists(task => IsNeeded(view, task)));
    }

    /// <summary>Returns the time until the services of the volumes have a proven task that the move does not stop.</summary>
    internal static TimeSpan TimeToProof(StoreView view, List<ServiceVolume> volumes)
    {
        var map = new VolumeMap(view);
        var times =
            from task in volumes.SelectMany(volume => map.MountersOf(volume.Name, volume.NodeId))
            let service = view.Services.Find(task.ServiceId)
            where service is { Job: null } && !ServingTasks.StopTogether(view, service)
            select new ProvenTasks(view, service, view.Now).TimeToKeep(task, isLeaving: _ => false);
        return times.Max() ?? TimeSpan.Zero;
    }

    /// <summary>A job waits for a node that is down without limit, but the recovery of that node's volumes must go on.</summary>
    internal static bool HaveTasksStopped(StoreView view, List<ServiceVolume> volumes)
    {
        // The end of a lease is certain to come, so an operator's recovery waits for it too.
        if (volumes.Exists(volume => NodeHealth.IsLost(view.Nodes.Find(volume.NodeId)) && view.LeaseOf(volume) is { ExpiredAt: null }))
        {
            return false;
        }

        var map = new VolumeMap(view);
        return volumes
            .SelectMany(volume => map.MountersOf(volume.Name, volume.NodeId).Concat(map.MountersOf(volume.Name, volume.Move!.TargetNodeId)))
            .All(task => JobTasks.IsAwaited(view, task) || (!VolumeMap.IsActive(task) && NodeHealth.IsStopped(view, task)));
    }

    private static bool IsNeeded(StoreView view, SwarmTask task) =>
        view.Services.Find(task.ServiceId) is { Job: null } service
        && ServingTasks.IsLast(view, service, task, isLeaving: _ => false)
        && !ServingTasks.StopTogether(view, service);

    /// <summary>A task whose own data must move first is not waited for, because it waits for this move.</summary>
    private static bool IsComingUp(VolumeMap map, SwarmTask task) =>
        VolumeMap.IsActive(task)
        && task.Status.State < TaskState.Running
        && map.Of(task) is [_, ..] volumes
        && volumes.All(volume => volume.NodeId.Length > 0)
        && !new MovePlan(map, map.View.Now).IsMisplaced(VolumeGroup.Of(map, volumes));
}
