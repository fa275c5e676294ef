using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Cron;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Deployments.Records;

/// <summary>The jobs that deployments run. One with a schedule only gets its spec from them.</summary>
internal static class StackJobs
{
    internal static bool IsJob(ServiceSpec spec) => spec.Mode.IsJob() && !CronSettings.IsScheduled(spec);

    /// <summary>Returns the jobs that these specs wait for, and those that the jobs wait for in turn.</summary>
    /// <param name="specOf">Finds a spec of the same stack by its name.</param>
    internal static HashSet<string> AwaitedBy(IEnumerable<ServiceSpec> specs, Func<string, ServiceSpec?> specOf)
    {
        var (jobs, open) = (new HashSet<string>(StringComparer.Ordinal), new Stack<ServiceSpec>(specs));
        while (open.TryPop(out var spec))
        {
            foreach (var dependency in DependencyLabel.In(spec).Where(one => one.Condition == DependencyCondition.Completed))
            {
                if (specOf(dependency.Service) is { } job && IsJob(job) && jobs.Add(dependency.Service))
                {
                    open.Push(job);
                }
            }
        }

        return jobs;
    }

    /// <summary>Returns whether a task of the job may have begun, and is not known to have ended.</summary>
    internal static bool IsRunning(StoreView view, Service job) =>
        view.TasksOfService(job.Id).Any(task => JobTasks.MayBeRunning(view, task));

    /// <summary>Returns the running jobs that a deployment waits for.</summary>
    internal static IEnumerable<Service> InTheWayOf(StoreView view, Deployment deployment) =>
        ConcernedBy(view, deployment).Where(job => IsRunning(view, job));

    /// <summary>Returns the jobs that must not run beside a deployment: those that it replaces or removes, and all migrations.</summary>
    internal static IEnumerable<Service> ConcernedBy(StoreView view, Deployment deployment)
    {
        var services = view.ServicesOfStack(deployment.Stack).Where(service => service is { PendingDelete: false, Run: null }).ToList();
        var specs = services.Select(service => service.Spec).Concat(deployment.Steps.Select(step => step.Staged).OfType<ServiceSpec>());
        var names = AwaitedBy(specs, name => view.Services.FindByName(name)?.Spec);
        names.UnionWith(deployment.Steps.Where(step => step.IsChange).Select(step => step.Name));
        return services.Where(job => IsJob(job.Spec) && names.Contains(job.UniqueName!));
    }

    /// <summary>Returns the job without further attempts.</summary>
    internal static Service Held(Service job, bool letsTasksFinish) =>
        job with
        {
            Job = job.Job! with { IsHeld = true, LetsTasksFinish = letsTasksFinish },
        };
}
