using Swarm.Model;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Checks;

/// <summary>
/// Law 10: an update never stops more slots at once than its parallelism allows, and a rollback of a release restores
/// the exact previous spec, apart from the replicas.
/// </summary>
internal sealed class RolloutLaws(SimulatedCluster world)
{
    /// <summary>
    /// The update loop may not have seen changes that were made this shortly before its decision was committed.
    /// </summary>
    private static readonly TimeSpan Unseen = TimeSpan.FromSeconds(1);

    private static readonly UpdateConfig Default = new() { Parallelism = 1 };

    /// <summary>A service that follows another's rollback gets the settings from before the deployment, which may be newer.</summary>
    private static bool IsPrevious(Service returned, ServiceSpec? previous) =>
        previous is not null
        && (
            returned.Update!.Cause == UpdateCause.Deployment
                ? Codec.AreEqual(returned.Spec.Task, previous.Task)
                : Codec.AreEqual(WithoutAccess(returned.Spec) with { Replicas = previous.Replicas }, WithoutAccess(previous))
        );

    /// <summary>A rollback keeps the protection that the service has now.</summary>
    private static ServiceSpec WithoutAccess(ServiceSpec spec) =>
        spec with
        {
            Annotations = spec.Annotations with { Labels = spec.Annotations.Labels.RemoveRange(AccessLabels.All) },
        };

    internal IEnumerable<string> OnCommit(StoreCommit commit)
    {
        foreach (var (old, now) in commit.Changes.Select(change => (change.Old as Service, change.New as Service)))
        {
            if (
                now?.UpdateStatus?.State == UpdateState.RollbackStarted
                && old is not null
                && !commit.Changes.Any(change => change.New is Deployment { Kind: DeploymentKind.Rollback })
                && old.UpdateStatus?.State != UpdateState.RollbackStarted
                && old.SpecVersion != now.SpecVersion
                && now.Spec.Task.Container.Image != old.Spec.Task.Container.Image
                && (now.Update!.Cause != UpdateCause.None || now.Update.To == old.History.Previous)
                && !IsPrevious(now, old.PreviousSpec)
            )
            {
                yield return $"service {now.Id} was rolled back to a spec other than the previous one";
            }
        }

        var taken = commit
            .Changes.Where(change => IsStoppedByUpdate(commit.View, change.Old as SwarmTask, change.New as SwarmTask))
            .Select(change => (SwarmTask)change.New!);
        foreach (var service in taken.GroupBy(task => task.ServiceId).Select(tasks => commit.View.Services.Find(tasks.Key)!))
        {
            var down = commit
                .View.TasksOfService(service.Id)
                .Where(task => task.DesiredState != TaskState.Remove)
                .GroupBy(task => task.Slot)
                .Where(slot => IsDown(commit.View, service, [.. slot]))
                .Select(slot => slot.Key)
                .ToList();
            if ((ulong)down.Count > ConfigOf(service).Parallelism)
            {
                yield return $"the update of {service.Spec.Annotations.Name} has stopped {down.Count} slots at once "
                    + $"({string.Join(' ', down)}), {ConfigOf(service).Parallelism} allowed";
            }
        }
    }

    /// <summary>Returns whether a healthy task is stopped in order to be replaced by the update.</summary>
    private static bool IsStoppedByUpdate(StoreView view, SwarmTask? old, SwarmTask? now) =>
        old is { DesiredState: <= TaskState.Running, Status.State: TaskState.Running, JobIteration: null, IsRelocating: false, Slot: > 0 }
        && now?.DesiredState == TaskState.Shutdown
        && IsOnAvailableNode(view, now)
        && !view.TasksOfService(now.ServiceId).Any(other => other.Slot == now.Slot && Runs(other))
        && !view.Volumes.Any(volume => volume.Move is { IsStopping: true } && now.ExclusiveVolumes.Contains(volume.Name))
        && view.Services.Find(now.ServiceId) is { UpdateStatus.State: UpdateState.Updating or UpdateState.RollbackStarted } service
        && ConfigOf(service) is { Order: UpdateOrder.StopFirst, Parallelism: > 0 }
        && !Codec.AreEqual(old.Spec, service.Spec.Task);

    /// <summary>
    /// Returns whether no task of the slot runs because of the update, not because of a failure, a node, a lack of room or
    /// its recent creation.
    /// </summary>
    private bool IsDown(StoreView view, Service service, List<SwarmTask> slot)
    {
        var now = world.Store.View.Now;
        return !slot.Exists(Runs)
            && !slot.Exists(task =>
                task.Status.State is TaskState.Failed or TaskState.Rejected or TaskState.Complete or TaskState.Orphaned
                && (
                    task.SpecVersion == service.SpecVersion
                    || task.Meta.CreatedAt >= service.UpdateStatus!.StartedAt
                    || task.Meta.UpdatedAt + Unseen > now
                )
            )
            && !slot.Exists(task => task.Restarts > 0 && task.SpecVersion == service.SpecVersion)
            && !slot.Exists(task => task is { Status.Obstacle: TaskObstacle.NoNode, IsWithdrawn: false })
            && !slot.Exists(task => task.DesiredState <= TaskState.Running && HasJustLackedRoom(task, now))
            && slot.TrueForAll(task => task.Status.State.IsTerminal() || IsOnAvailableNode(view, task))
            && (slot.Count > 1 || slot[0].Meta.CreatedAt + Unseen <= now);
    }

    private static bool Runs(SwarmTask task) => task is { DesiredState: <= TaskState.Running, Status.State: TaskState.Running };

    private static bool HasJustLackedRoom(SwarmTask task, DateTimeOffset now) =>
        task is { IsPending: true, Status.Error.Length: > 0 } or { SlotHadNode: false, Status.Obstacle: TaskObstacle.Allocation }
        // A task that had given its addresses back gets them again before its node.
        || task.KeptPlace?.TaskId == task.Id
        || (task.Status.State == TaskState.Assigned && task.Meta.UpdatedAt + Unseen > now);

    private static bool IsOnAvailableNode(StoreView view, SwarmTask task) =>
        task.NodeId.Length == 0
        || view.Nodes.Find(task.NodeId) is { Status.State: NodeState.Ready, Spec.Availability: not NodeAvailability.Drain };

    private static UpdateConfig ConfigOf(Service service) =>
        (service.UpdateStatus?.State == UpdateState.RollbackStarted ? service.Spec.Rollback : service.Spec.Update) ?? Default;
}
