using Swarm.Manager.Allocation;
using Swarm.Manager.Loops;
using Swarm.Manager.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Rollout;

/// <summary>Keeps the way back open while an update has not completed.</summary>
internal static class RollbackNeeds
{
    /// <summary>A task that has run this long shows that failures of its spec have another cause than its update.</summary>
    private static readonly TimeSpan SettlingTime = TimeSpan.FromMinutes(1);

    /// <summary>Returns a service that may still create tasks from an earlier spec which uses an object, or <c>null</c>.</summary>
    internal static Service? UserOf(StoreView view, Func<TaskSpec, bool> uses) =>
        view.Services.FirstOrDefault(service => EarlierSpecsOf(view, service).Any(uses));

    /// <summary>Returns whether all that a spec names exists. A node that follows an update late may fail after it was removed.</summary>
    internal static bool AreMet(StoreView view, ServiceSpec spec) =>
        spec.Task.Container.Secrets.All(secret => view.Secrets.Find(secret.Id) is not null)
        && spec.Task.Container.Configs.All(config => view.Configs.Find(config.Id) is not null)
        && NetworkNeeds.Requested(spec).All(network => view.Networks.Find(network.Target) is not null);

    /// <summary>
    /// Returns the service with a user's new spec. Scaling leaves an unfinished update as it is, and a spec that has not been seen to
    /// work does not become the target of the next rollback.
    /// </summary>
    internal static Service WithSpec(StoreView view, Service service, ServiceSpec spec, DateTimeOffset now)
    {
        if (IsUnfinished(service) && service.Spec.Replicas != spec.Replicas && HaveSameTasks(service.Spec, spec))
        {
            return service with { Spec = spec, PreviousSpec = WithReplicas(service.PreviousSpec, spec.Replicas) };
        }

        var unforced = spec with { Task = spec.Task with { ForceUpdate = service.Spec.Task.ForceUpdate } };
        if (IsUnfinished(service) && HaveSameTasks(service.Spec, unforced))
        {
            // No task may be left to replace, but those that were replaced must still pass their trial.
            var start = service.UpdateStatus is { State: UpdateState.Updating, StartedAt: { } earlier } ? earlier : now;
            return service with { Spec = spec, UpdateStatus = RollingUpdate.Started(start) };
        }

        var isRepeated = service.Spec.Replicas == spec.Replicas && HaveSameTasks(service.Spec, unforced);
        return service with
        {
            Spec = spec,
            PreviousSpec = IsInDoubt(view, service, isRepeated, now) ? service.PreviousSpec : service.Spec,
            UpdateStatus = null,
        };
    }

    private static IEnumerable<TaskSpec> EarlierSpecsOf(StoreView view, Service service)
    {
        if (service.PendingDelete || service.Spec.Mode.IsJob())
        {
            return [];
        }

        var (update, drift) = (new UpdateTerms(service), new SpecDrift(view, service));
        var isOpen = update.IsActive || update.IsPaused || service.UpdateStatus is null;
        var specs = view.TasksOfService(service.Id)
            .Where(task => task.DesiredState <= TaskState.Running && drift.HasDrifted(task))
            .Where(task => isOpen || update.HasFailedIn(SlotKey.Of(task, service.Spec.Mode)))
            .Select(task => task.Spec)
            .ToList();
        if (IsUnfinished(service) && service.PreviousSpec is { } previous)
        {
            specs.Add(Slots.TaskFactory.SpecOf(service with { Spec = previous }));
        }

        return specs;
    }

    private static bool IsUnfinished(Service service) =>
        service.UpdateStatus is { IsRebalance: false, State: UpdateState.Updating or UpdateState.Paused };

    private static ServiceSpec? WithReplicas(ServiceSpec? spec, ulong replicas) => spec is null ? null : spec with { Replicas = replicas };

    /// <summary>Clients send back the defaults that they have read, so settings that do not concern the tasks may differ too.</summary>
    private static bool HaveSameTasks(ServiceSpec before, ServiceSpec after) =>
        Codec.AreEqual(ComparableSpec.Of(before.Task), ComparableSpec.Of(after.Task))
        && Codec.AreEqual(before.Endpoint ?? new(), after.Endpoint ?? new());

    /// <param name="isRepeated">Whether the new spec has the same tasks, so that a rollback to the present one would change none.</param>
    private static bool IsInDoubt(StoreView view, Service service, bool isRepeated, DateTimeOffset now)
    {
        if (
            service is { PreviousSpec: null } or { UpdateStatus: { IsRebalance: true } or { State: >= UpdateState.RollbackStarted } }
            || service.Spec.Mode.IsJob()
        )
        {
            return false;
        }

        var (update, drift) = (new UpdateTerms(service), new SpecDrift(view, service));
        var own = view.TasksOfService(service.Id).Where(task => !drift.HasDrifted(task)).ToList();
        var running = view.TasksOfService(service.Id).Where(task => task.Status.State == TaskState.Running).ToList();
        var isStuck =
            service.UpdateStatus is { } status
            && (RollingUpdate.IsWaiting(status) || !status.FailedSlots.IsEmpty)
            && running.Count > 0
            && running.TrueForAll(drift.HasDrifted);
        var failsLate = own.Exists(task => task.Status.State == TaskState.Failed) && !HasRunFor(SettlingTime);
        return update.IsPaused || isStuck || (update.TriesNewSpec && !HasRunFor(update.Trial)) || (isRepeated && failsLate);

        bool HasRunFor(TimeSpan time) =>
            own.Exists(task => (task.Status.State == TaskState.Running ? now - task.Meta.UpdatedAt : task.Uptime) > time);
    }
}
