using Swarm.Manager.Deployments.Records;
using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.History;
using Swarm.Manager.Migrations;
using Swarm.Manager.Operations.Checkups;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>Compares the specs of a stack with its services, and says what a deployment must do to each.</summary>
public static class DeploymentPlan
{
    /// <param name="specs">Checked and complete.</param>
    /// <param name="stopsJobs">Whether running jobs are stopped, and must therefore run again.</param>
    public static List<DeploymentStep> Of(StoreView view, IReadOnlyList<ServiceSpec> specs, bool stopsJobs)
    {
        var steps = specs.Select(spec => StepOf(view, spec, stopsJobs)).ToList();
        var byName = specs.ToDictionary(spec => spec.Annotations.Name);
        var changed = steps.Select(step => step.Staged).OfType<ServiceSpec>().Where(spec => !HasNoTasks(spec));
        var due = StackJobs.AwaitedBy(changed, byName.GetValueOrDefault);
        steps = steps.ConvertAll(step => due.Contains(step.Name) ? StepSpecs.Applying(Find(view, step.Name), byName[step.Name]) : step);
        return steps.ConvertAll(step => step with { IsExcused = Find(view, step.Name) is { } service && IsDown(view, service) });
    }

    internal static bool HasNoTasks(ServiceSpec spec) => spec is { Mode: ServiceMode.Replicated, Replicas: 0 };

    /// <summary>Returns whether a spec brings a service tasks of a revision that has not been admitted.</summary>
    internal static bool NeedsTasks(StoreView view, Service service, ServiceSpec spec) =>
        service.Job is null && (SpecChanges.MakeRevision(service.Spec, spec) || IsTriedAgain(view, service));

    /// <summary>A restart while the client was at work is not taken back, which would be another.</summary>
    internal static ServiceSpec WithRestartsOf(Service service, ServiceSpec spec) =>
        spec with
        {
            Task = spec.Task with { ForceUpdate = Math.Max(spec.Task.ForceUpdate, service.Spec.Task.ForceUpdate) },
        };

    /// <summary>None of its tasks runs, for a cause that `swarm doctor` knows. It is not merely starting.</summary>
    private static bool IsDown(StoreView view, Service service) =>
        !view.TasksOfService(service.Id).Any(task => ServiceTrouble.Runs(view, task))
        && ServiceTrouble.Of(view, service, view.Now) is { Level: FindingLevel.Failure };

    private static Service? Find(StoreView view, string name) =>
        view.Services.FindByName(name) is { } found ? OlderServices.Adopted(found) : null;

    private static DeploymentStep StepOf(StoreView view, ServiceSpec spec, bool stopsJobs)
    {
        var service = Find(view, spec.Annotations.Name);
        if (service is null || SpecChanges.Differ(service.Spec, spec))
        {
            return StepSpecs.Applying(service, spec);
        }

        var action = service.Job is null ? OfService(view, service) : OfJob(view, service, stopsJobs);
        return action == StepAction.Apply ? StepSpecs.Applying(service, spec) : StepSpecs.Of(service with { Spec = spec }, action);
    }

    private static StepAction OfService(StoreView view, Service service)
    {
        if (!HasNoTasks(service.Spec) && IsTriedAgain(view, service))
        {
            return StepAction.Apply;
        }

        var isProven = service.History.IsStable && !new UpdateTerms(service).IsUnfinished;
        return isProven ? StepAction.None : StepAction.Watch;
    }

    /// <summary>Its update has failed in some slots or in all, or its tasks have never got past their dependencies.</summary>
    private static bool IsTriedAgain(StoreView view, Service service) =>
        service.Update is { Kind: not UpdateKind.Rebalance, Phase: UpdatePhase.Paused }
        || (service.Update is { Phase: UpdatePhase.Completed, FailedSlots: [_, ..] } && StoredFacts.HasOldTasks(view, service))
        || DependencyGate.Reason(view, service) is not null;

    private static StepAction OfJob(StoreView view, Service job, bool stopsJobs)
    {
        var completion = new ServiceDependency(job.UniqueName!, DependencyCondition.Completed, IsOptional: false);
        if (!StackJobs.IsJob(job.Spec) || DependencyGate.Unmet(view, completion) is null)
        {
            return StepAction.None;
        }

        var run = view.TasksOfService(job.Id).Where(task => task.JobIteration == job.Job!.Iteration);
        var hasFailed = run.Any(task => task.Restarts > 0 || task.Status.State is TaskState.Failed or TaskState.Rejected);
        return hasFailed || stopsJobs || job.Job!.IsHeld || DependencyGate.Reason(view, job) is not null
            ? StepAction.Apply
            : StepAction.Watch;
    }
}
