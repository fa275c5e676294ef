using Swarm.Manager.Allocation;
using Swarm.Manager.Loops;
using Swarm.Manager.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Rollout;

/// <summary>Keeps the way back open while an update has not completed.</summary>
internal static class RollbackNeeds
{
    /// <summary>Returns a service that may still create tasks from an earlier spec which uses an object, or <c>null</c>.</summary>
    internal static Service? UserOf(StoreView view, Func<TaskSpec, bool> uses) =>
        view.Services.FirstOrDefault(service => EarlierSpecsOf(view, service).Any(uses));

    /// <summary>Returns whether all that a spec names exists. A node that follows an update late may fail after it was removed.</summary>
    internal static bool AreMet(StoreView view, ServiceSpec spec) =>
        spec.Task.Container.Secrets.All(secret => view.Secrets.Find(secret.Id) is not null)
        && spec.Task.Container.Configs.All(config => view.Configs.Find(config.Id) is not null)
        && NetworkNeeds.Requested(spec).All(network => view.Networks.Find(network.Target) is not null);

    /// <summary>
    /// Returns the service with a user's new spec. Scaling leaves an unfinished update as it is, and a spec whose update has failed
    /// or is repeated does not become the target of the next rollback.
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

        return service with
        {
            Spec = spec,
            PreviousSpec = HasFailed(view, service) ? service.PreviousSpec : service.Spec,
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

    private static bool HasFailed(StoreView view, Service service)
    {
        if (service is not { PreviousSpec: not null, UpdateStatus: { IsRebalance: false, State: < UpdateState.RollbackStarted } status })
        {
            return false;
        }

        var drift = new SpecDrift(view, service);
        var running = view.TasksOfService(service.Id).Where(task => task.Status.State == TaskState.Running).ToList();
        var isStuck =
            (RollingUpdate.IsWaiting(status) || !status.FailedSlots.IsEmpty) && running.Count > 0 && running.TrueForAll(drift.HasDrifted);
        return status.State == UpdateState.Paused || isStuck;
    }
}
