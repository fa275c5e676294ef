using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Dependencies;

/// <summary>
/// Delays the first tasks of a revision, or of a job's iteration, until its dependencies (<see cref="DependencyLabel"/>) are met. That
/// is recorded, and the gate then stays open: failed tasks are replaced at once, whatever the state of the dependencies.
/// </summary>
internal static class DependencyGate
{
    /// <summary>Returns what the service waits for, as shown to users, or <c>null</c> if it does not wait.</summary>
    internal static string? Reason(StoreView view, Service service)
    {
        if (IsBarred(service))
        {
            return "waiting for a deployment of its stack to release it";
        }

        return FirstUnmet(view, service) is { } dependency ? Unmet(view, dependency) : null;
    }

    /// <summary>Returns what a task without a node waits for. One that was outdated while it waited is never admitted.</summary>
    internal static string? Reason(StoreView view, Service service, SwarmTask task)
    {
        var (reason, wasWaiting) = (Reason(view, service), task.Status.Obstacle == TaskObstacle.Dependency);
        if ((reason is null && !wasWaiting) || !new SpecDrift(view, service).HasDrifted(task))
        {
            return reason;
        }

        return wasWaiting ? task.Status.Error : null;
    }

    /// <summary>Returns the dependency that keeps the gate closed, or <c>null</c>.</summary>
    internal static ServiceDependency? FirstUnmet(StoreView view, Service service)
    {
        if (!IsClosed(service))
        {
            return null;
        }

        return Of(service.Spec, name => view.Services.FindByName(name)?.Spec)
            .FirstOrDefault(one => Unmet(view, one) is not null && !IsOfOtherRelease(view, service, one));
    }

    /// <summary>Returns the service with an open gate, or <c>null</c> if there is nothing to record.</summary>
    internal static Service? Admit(StoreView view, Service service) =>
        IsClosed(service) && service.Job is not { IsHeld: true } && Reason(view, service) is null ? Admitted(service) : null;

    internal static Service Admitted(Service service) => service with { Admitted = TurnOf(service) };

    /// <summary>Keeps a revision from starting tasks until a deployment admits it, because its own deployment has ended.</summary>
    internal static Service Barred(Service service) => service with { Admitted = -TurnOf(service) };

    internal static bool IsBarred(Service service) => service.Admitted == -TurnOf(service);

    /// <summary>Closes the gate of a restored service, and remembers whether it has been open.</summary>
    internal static long AdmittedInBackup(Service saved) => saved.Admitted > 0 ? long.MaxValue : saved.Admitted;

    /// <summary>Returns the dependencies of a spec, except those in a cycle, whose services would wait for each other forever.</summary>
    /// <param name="specOf">Finds the spec of another service by its name.</param>
    internal static IEnumerable<ServiceDependency> Of(ServiceSpec spec, Func<string, ServiceSpec?> specOf) =>
        DependencyLabel.In(spec).Where(one => !Reaches(one.Service, spec.Annotations.Name, specOf));

    /// <summary>Returns what is missing, or <c>null</c> if the dependency is met.</summary>
    internal static string? Unmet(StoreView view, ServiceDependency dependency)
    {
        if (view.Services.FindByName(dependency.Service) is not { } service)
        {
            return dependency.IsOptional ? null : $"waiting for service {dependency.Service}, which does not exist";
        }

        var drift = new SpecDrift(view, service);
        var present = view.TasksOfService(service.Id).Where(task => !drift.HasDrifted(task)).ToList();
        var isMet = dependency.Condition switch
        {
            DependencyCondition.Started => present.Exists(task =>
                task.Status.State is TaskState.Starting or TaskState.Running or TaskState.Complete
            ),
            DependencyCondition.Healthy => present.Exists(task =>
                task is { Status.IsUp: true, DesiredState: TaskState.Running } && !NodeHealth.IsLost(view.Nodes.Find(task.NodeId))
            ),
            _ => HasCompleted(service, present),
        };
        return isMet ? null : TextOf(dependency);
    }

    internal static string TextOf(ServiceDependency dependency) =>
        dependency.Condition switch
        {
            DependencyCondition.Started => $"waiting for service {dependency.Service} to start",
            DependencyCondition.Healthy => $"waiting for service {dependency.Service} to be healthy",
            _ => $"waiting for service {dependency.Service} to complete",
        };

    /// <summary>A migration that a deployment has given up must not block the image that has passed an earlier one.</summary>
    private static bool IsOfOtherRelease(StoreView view, Service service, ServiceDependency dependency)
    {
        var job = view.Services.FindByName(dependency.Service);
        if (dependency.Condition != DependencyCondition.Completed || job is not { Cron: null, Job: { IsHeld: true, IsDeployed: true } })
        {
            return false;
        }

        if (service.Job is not null)
        {
            return service.Cron is not null;
        }

        var later = service.History.Revisions.Where(revision => revision.Number > service.Admitted && !revision.IsRejected);
        return service.Admitted > 0 && !later.Any(revision => revision.Changes.Split(' ').Contains("image"));
    }

    /// <summary>Older managers did not record that a rollback waits for nothing.</summary>
    private static bool IsClosed(Service service) =>
        service.Admitted != TurnOf(service)
        && service.UpdateStatus?.State != UpdateState.RollbackStarted
        && service.Spec.Annotations.Labels.ContainsKey(DependencyLabel.Name);

    /// <summary>A service of an older manager has no revision until the orchestrator gives it one.</summary>
    private static long TurnOf(Service service) => service.Job?.Iteration + 1 ?? Math.Max(service.History.Current, 1);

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

    private static bool Reaches(string from, string to, Func<string, ServiceSpec?> specOf)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        var open = new Stack<string>([from]);
        while (open.TryPop(out var name))
        {
            if (name == to)
            {
                return true;
            }

            if (seen.Add(name) && specOf(name) is { } spec)
            {
                foreach (var next in DependencyLabel.In(spec))
                {
                    open.Push(next.Service);
                }
            }
        }

        return false;
    }
}
