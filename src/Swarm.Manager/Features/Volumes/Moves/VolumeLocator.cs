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
            var claims = UnlocatedClaims.Of(new VolumeMap(watch.Start));
            var names = claims.Select(claim => claim.Name).Except(postponed).Take(ClaimsAtOnce).ToList();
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
            foreach (var (task, name) in UnlocatedClaims.Of(map).Where(claim => names.Contains(claim.Name)))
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
}
