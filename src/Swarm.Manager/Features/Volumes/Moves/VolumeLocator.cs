using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>
/// Gives each claim of a task a record, before the scheduler places the task. It asks the nodes first, because the data may be older
/// than the service: restored from a backup, or written before the cluster recorded volumes.
/// </summary>
internal sealed class VolumeLocator(IObjectStore store, VolumeNodes nodes, TimeProvider time)
{
    private const int ClaimsAtOnce = 100;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    internal async Task RunAsync(CancellationToken leading)
    {
        // Claims that wait for a node are left out until the next retry, so that they do not hold up the others.
        HashSet<string> postponed = new(StringComparer.Ordinal);
        while (true)
        {
            using var watch = store.Watch();
            var names = Unlocated(new VolumeMap(watch.Start)).Select(claim => claim.Name).Except(postponed).Take(ClaimsAtOnce).ToList();
            if (names.Count == 0)
            {
                var limit = postponed.Count > 0 ? RetryDelay : Timeout.InfiniteTimeSpan;
                await watch.WaitForAsync(commit => commit.Changes.Any(IsRelevant), limit, time, leading);
                postponed.Clear();
                continue;
            }

            var survey = await nodes.SurveyAsync(new CopyQuery { Names = [.. names], Measures = true }, leading);
            var map = new VolumeMap(store.View);
            var writes = new LocationWrites(map);
            foreach (var (task, name) in Unlocated(map).Where(claim => names.Contains(claim.Name)))
            {
                var location = new VolumeSearch(map, task, name, survey).Decide();
                writes.Add(task, name, location);
                if (location is Location.Wait)
                {
                    postponed.Add(name);
                }
            }

            await store.TryCommitAsync(writes.Transaction, time, leading);
        }
    }

    private static bool IsRelevant(StoreChange change) =>
        change.Object switch
        {
            SwarmTask task => VolumeMap.MayMount(task) && StepOf(change.Old as SwarmTask) != StepOf(task),
            Service service => NamedVolume.MayBeIn(service.Spec.Task),
            Node => NodeHealth.MattersToTasks(change.Old as Node, change.New as Node),
            var other => other is ServiceVolume,
        };

    private static (TaskState? Desired, bool HasStarted) StepOf(SwarmTask? task) =>
        (task?.DesiredState, task?.Status.Container is not null);

    /// <summary>Returns at most one claim for each name. Tasks that have a node come first, since they show where the data is.</summary>
    private static IEnumerable<(SwarmTask Task, string Name)> Unlocated(VolumeMap map) =>
        (
            from task in map.View.Tasks.In(VolumeMap.Mounters)
            where VolumeMap.IsActive(task)
            // The last tasks of a service that was scaled to 0 may have shared their volumes.
            where map.View.Services.Find(task.ServiceId)?.Spec is not { Mode: ServiceMode.Replicated, Replicas: 0 }
            from claim in map.ClaimsOf(task)
            group task by (task.ServiceId, claim.Name) into rivals
            let placed = rivals.Where(task => task.NodeId.Length > 0).DistinctBy(task => task.NodeId).ToList()
            let first = placed.FirstOrDefault() ?? rivals.First()

            // A service that is being scaled down to one replica does not know yet which one remains.
            where placed.Count <= 1 && NeedsRecord(map, first, rivals.Key.Name)
            orderby placed.Count descending
            select (first, rivals.Key.Name)
        ).DistinctBy(claim => claim.Name);

    private static bool NeedsRecord(VolumeMap map, SwarmTask task, string name)
    {
        if (map.Find(task, name) is not { } volume)
        {
            return task.NodeId.Length > 0 || map.View.Nodes.Any(node => VolumeMap.Suits(task, node));
        }

        // A task that was placed while no volume bound it keeps the data that it has written since.
        return task.NodeId.Length > 0
            && (task.Status.Container is not null || !volume.MayBeLeft())
            && task.NodeId != volume.NodeId
            && !volume.IsUnbound
            && !task.ExclusiveVolumes.Contains(name)
            && map.SwitchingOn(task.NodeId, task) is null
            && !NodeHealth.IsLost(map.View.Nodes.Find(task.NodeId));
    }
}
