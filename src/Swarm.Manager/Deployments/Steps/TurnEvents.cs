using Swarm.Manager.Control;
using Swarm.Manager.Deployments.Records;
using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;
using Swarm.Model.Convergence;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>Says whether the turn of a waiting step has come, or what it waits for.</summary>
internal static class TurnEvents
{
    /// <summary>Returns the job of an earlier deployment that may still be running, and so blocks all steps, or <c>null</c>.</summary>
    internal static Service? EarlierJob(Draft draft)
    {
        var hasBegun = draft.Steps.Any(step => step is { Action: not StepAction.None, State: not StepState.Waiting });
        var jobs = hasBegun ? [] : StackJobs.InTheWayOf(draft.View, draft.Deployment);

        // A rollback runs no job, and is needed most while a node is down.
        var isRollback = draft.Deployment.Kind == DeploymentKind.Rollback;
        return jobs.FirstOrDefault(job => !isRollback || JobTasks.WaitOf(draft.View, job) is null);
    }

    /// <summary>A running job has no deadline. One on a node that is down may never report its end.</summary>
    internal static Observation WaitsForJob(Draft draft, DeploymentStep step, Service job)
    {
        var waits = $"waiting for job {job.UniqueName} of an earlier deployment";
        if (JobTasks.WaitOf(draft.View, job) is not { } silence)
        {
            var isStopping = job.Job is { IsHeld: true, LetsTasksFinish: false };
            return new(StepEvent.Blocked, isStopping ? $"{waits} to stop" : $"{waits} to end; --stop-jobs would stop it");
        }

        // The first step that gives up fails the deployment, so the others need not repeat the reason.
        var (clock, problem) = Count(draft, step, job.Spec, new(0, 1) { Problem = silence.Text });
        return problem is null || draft.HasFailed
            ? new(StepEvent.Blocked, $"{waits}: {silence.Cause}") { Clock = clock }
            : new(StepEvent.BlockedTooLong, $"did not begin: the outcome of job {job.UniqueName} is unknown: {problem}");
    }

    /// <summary>Returns what keeps a step from changing its service, or <c>null</c> if its turn has come.</summary>
    internal static Observation? ObstacleOf(Draft draft, DeploymentStep step)
    {
        if (ReasonToSupersede(draft, step) is { } overtaken)
        {
            return new(StepEvent.Overtaken, overtaken);
        }

        foreach (var dependency in AwaitedBy(draft, step))
        {
            if (Unmet(draft, dependency) is { } reason)
            {
                return Waits(draft, step, step.Staged!, dependency, reason);
            }
        }

        return null;
    }

    internal static Observation Due(Draft draft, DeploymentStep step) =>
        step switch
        {
            { Action: StepAction.Watch } => new(StepEvent.WatchDue),
            _ when draft.Deployment.Kind == DeploymentKind.Rollback && step.Staged!.Mode.IsJob() => new(StepEvent.JobReturnDue),
            _ => new(StepEvent.ChangeDue),
        };

    /// <summary>The cluster has refused the spec of a step whose turn had come.</summary>
    internal static Observation Refused(Draft draft, DeploymentStep step, string reason)
    {
        // Another step may be about to give up the port or the host name.
        var blocked = new Observation(StepEvent.Blocked, $"waiting, because {reason}");
        if (draft.Steps.Any(other => other.State == StepState.Running))
        {
            return blocked;
        }

        var (clock, problem) = Count(draft, step, step.Staged!, new(0, 1) { Problem = reason, IsFinal = true });
        if (problem is null)
        {
            return blocked with { Clock = clock };
        }

        return new(StepEvent.BlockedTooLong, $"did not begin{UpdateFailure.Detail(problem)}");
    }

    /// <summary>Only a step that waits has a staged spec.</summary>
    internal static Observation OfRemovals(Draft draft) =>
        draft.Steps.Any(step => step.Staged is not null)
            ? new(StepEvent.Blocked, "waiting for the other services to begin")
            : new(StepEvent.Unblocked);

    /// <summary>A step waits for a dependency. The wait has no limit of its own while the deployment works on that service.</summary>
    internal static Observation Waits(Draft draft, DeploymentStep step, ServiceSpec spec, ServiceDependency dependency, string reason)
    {
        var blocked = new Observation(StepEvent.Blocked, reason);
        var other = draft.StepOf(dependency.Service);
        var isWorkedOn = other is { IsRemoval: false } && (other.State == StepState.Waiting || other.IsUnderWay());
        if (isWorkedOn)
        {
            return blocked;
        }

        var (clock, problem) = Count(draft, step, spec, ProgressOf(draft, dependency));
        if (problem is null)
        {
            return blocked with { Clock = clock };
        }

        var isNotOurDoing = other is null || other.IsExcused;
        return new(StepEvent.BlockedTooLong, $"did not begin: {reason}{UpdateFailure.Detail(problem)}") { Excuses = isNotOurDoing };
    }

    /// <summary>A dependency that is missing, or unmet although it has converged, is a problem that needs no further words.</summary>
    private static Progress ProgressOf(Draft draft, ServiceDependency dependency)
    {
        var service = draft.View.Services.FindByName(dependency.Service);
        var progress = service is null ? null : Progress.Of(StoredFacts.Of(draft.View, service, draft.Now));
        return progress is { IsComplete: false } ? progress : new(0, 1) { Problem = "" };
    }

    /// <summary>Counts a wait on the step's clock. The problem is <c>null</c> while it may go on.</summary>
    private static (Patience Clock, string? Problem) Count(Draft draft, DeploymentStep step, ServiceSpec spec, Progress progress)
    {
        var clock = Patience.After(draft.ClockOf(step), progress, draft.Now);
        return (clock, clock.ReasonToGiveUp(progress, TimeLimits.Of(spec), draft.Now));
    }

    private static string? ReasonToSupersede(Draft draft, DeploymentStep step)
    {
        var service = draft.ServiceOf(step);
        var lost = DependencyLabel
            .In(step.Staged!)
            .FirstOrDefault(one => draft.StepOf(one.Service) is { IsJob: true, State: StepState.Superseded });
        return service switch
        {
            null when step.ServiceId.Length > 0 => "it was removed before its turn",
            _ when lost is not null => $"another command has replaced its job {lost.Service}",
            null => null,

            // The update of an earlier deployment may still fail, and that is no command.
            { Update: { Kind: UpdateKind.Rollback, Cause: not UpdateCause.None } } => null,
            _ => StepSpecs.HasRelease(service, step.From) ? null : "another command has given it another release",
        };
    }

    /// <summary>A rollback waits for nothing, and the tasks of a first deployment wait instead of its services.</summary>
    private static IEnumerable<ServiceDependency> AwaitedBy(Draft draft, DeploymentStep step)
    {
        var spec = step.Staged!;
        if (draft.Deployment is { IsFirst: true } or { Kind: DeploymentKind.Rollback } || DeploymentPlan.HasNoTasks(spec))
        {
            return [];
        }

        // A change of settings needs no other service to be up.
        var needsTasks = step.IsJob || draft.ServiceOf(step) is not { } service || DeploymentPlan.NeedsTasks(draft.View, service, spec);
        return DependencyGate
            .Of(spec, name => draft.StepOf(name)?.Staged ?? draft.View.Services.FindByName(name)?.Spec)
            .Where(one => needsTasks || one.Condition == DependencyCondition.Completed);
    }

    /// <summary>What a dependency has done before its own step says nothing about this deployment.</summary>
    private static string? Unmet(Draft draft, ServiceDependency dependency) =>
        draft.StepOf(dependency.Service) switch
        {
            { IsRemoval: true } when dependency.IsOptional => null,
            { Action: StepAction.Apply, HasBegun: false, State: not StepState.Superseded } => DependencyGate.TextOf(dependency),
            { } other when other.IsUnderWay() && dependency.Condition != DependencyCondition.Started => DependencyGate.TextOf(dependency),
            _ => DependencyGate.Unmet(draft.View, dependency),
        };
}
