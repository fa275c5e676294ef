using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration;
using Swarm.Manager.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Dependencies;

/// <summary>
/// Delays the first tasks of a service's current spec until its dependencies (<see cref="DependencyLabel"/>) are met.
/// Once one of the tasks has started, the gate stays open: failed tasks are replaced at once, whatever the state of the
/// dependencies. All its state is in the store.
/// </summary>
internal static class DependencyGate
{
    /// <summary>
    /// Returns what the service waits for, as shown to users, or <c>null</c> if it does not wait. Rollbacks never wait.
    /// </summary>
    internal static string? Reason(StoreView view, Service service)
    {
        if (
            service.UpdateStatus?.State == UpdateState.RollbackStarted
            || DependencyLabel.TryParse(service.Spec.Annotations.Labels.GetValueOrDefault(DependencyLabel.Name))
                is not { Count: > 0 } dependencies
            || HasBegun(view, service)
        )
        {
            return null;
        }

        return dependencies
            .Where(one => !IsCyclic(view, one.Service, service.Spec.Annotations.Name))
            .Select(one => Unmet(view, one))
            .FirstOrDefault(reason => reason is not null);
    }

    private static bool HasBegun(StoreView view, Service service)
    {
        var drift = new SpecDrift(view, service);
        return view.TasksOfService(service.Id).Any(task => task.Status.State >= TaskState.Assigned && !drift.HasDrifted(task));
    }

    private static string? Unmet(StoreView view, ServiceDependency dependency)
    {
        if (view.Services.FindByName(dependency.Service) is not { } service)
        {
            return dependency.IsOptional ? null : $"waiting for service {dependency.Service}, which does not exist";
        }

        var drift = new SpecDrift(view, service);
        var present = view.TasksOfService(service.Id).Where(task => !drift.HasDrifted(task)).ToList();
        return dependency.Condition switch
        {
            DependencyCondition.Started => present.Exists(task =>
                task.Status.State is TaskState.Starting or TaskState.Running or TaskState.Complete
            )
                ? null
                : $"waiting for service {dependency.Service} to start",
            DependencyCondition.Healthy => present.Exists(task =>
                task is { Status.IsUp: true, DesiredState: TaskState.Running } && !NodeHealth.IsStopped(view, task)
            )
                ? null
                : $"waiting for service {dependency.Service} to be healthy",
            _ => HasCompleted(service, present) ? null : $"waiting for service {dependency.Service} to complete",
        };
    }

    private static bool HasCompleted(Service service, List<SwarmTask> present)
    {
        var complete = present
            .Where(task => task.Status.State == TaskState.Complete)
            .Select(task => SlotKey.Of(task, service.Spec.Mode))
            .ToHashSet();
        return service.Spec.Mode switch
        {
            ServiceMode.Replicated => (ulong)complete.Count >= service.Spec.Replicas,
            ServiceMode.ReplicatedJob => (ulong)complete.Count >= service.Spec.TotalCompletions,
            _ => complete.Count > 0
                && present
                    .Where(task => task.DesiredState <= TaskState.Running)
                    .All(task => complete.Contains(SlotKey.Of(task, service.Spec.Mode))),
        };
    }

    /// <summary>
    /// Returns whether a dependency is part of a cycle. Such dependencies are ignored, since the services would wait
    /// for each other forever.
    /// </summary>
    private static bool IsCyclic(StoreView view, string from, string to)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        var open = new Stack<string>([from]);
        while (open.TryPop(out var name))
        {
            if (name == to)
            {
                return true;
            }

            if (seen.Add(name) && view.Services.FindByName(name) is { } service)
            {
                foreach (
                    var next in DependencyLabel.TryParse(service.Spec.Annotations.Labels.GetValueOrDefault(DependencyLabel.Name)) ?? []
                )
                {
                    open.Push(next.Service);
                }
            }
        }

        return false;
    }
}
