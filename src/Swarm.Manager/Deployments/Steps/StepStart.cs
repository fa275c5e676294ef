using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Deployments.Records;
using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>Begins the steps of a deployment whose turn has come, and records what the others wait for.</summary>
internal static class StepStart
{
    internal static void BeginDue(DeploymentPass pass)
    {
        var waiting = pass.Deployment.Steps.Where(step => step.State == StepState.Waiting).ToList();
        var hasBegun = pass.Deployment.Steps.Any(step => step is { Action: not StepAction.None, State: not StepState.Waiting });
        if (!hasBegun && StackJobs.InTheWayOf(pass.View, pass.Deployment).FirstOrDefault() is { } job)
        {
            var hint = job.Job is { IsHeld: true, LetsTasksFinish: false } ? "to stop" : "to end; --stop-jobs would stop it";
            waiting.ForEach(step => pass.Set(step with { Text = $"waiting for job {job.UniqueName} of an earlier deployment {hint}" }));
            return;
        }

        foreach (var step in waiting.Where(step => step.Action == StepAction.Watch))
        {
            pass.Set(step with { State = StepState.Running, Text = "" });
        }

        var due = waiting.FindAll(step => step.Action == StepAction.Apply && !Supersede(pass, step) && IsDue(pass, step));
        if (StepRemoval.Next(pass, due) is { } removal)
        {
            due.ForEach(step => pass.Set(step with { Text = "" }));
            StepRemoval.Apply(pass, removal);
            return;
        }

        foreach (var step in due.TakeWhile(_ => pass.HasRoom && pass.Deployment.FailedAt is null))
        {
            Begin(pass, step);
        }

        var text = pass.Deployment.Steps.Any(step => step.Staged is not null) ? "waiting for the other services to begin" : "";
        waiting.FindAll(step => step.Action >= StepAction.Remove).ForEach(step => pass.Set(step with { Text = text }));
    }

    /// <summary>Lets a step wait for a dependency. The wait has no limit of its own while the deployment works on that service.</summary>
    internal static void Wait(DeploymentPass pass, DeploymentStep step, ServiceSpec spec, ServiceDependency dependency, string reason)
    {
        pass.Set(step with { Text = reason });
        if (
            pass.StepOf(dependency.Service) is { Action: < StepAction.Remove } other
            && (other.State == StepState.Waiting || StepVerdict.IsUnderWay(other))
        )
        {
            pass.Excuse(step);
            return;
        }

        var service = pass.View.Services.FindByName(dependency.Service);
        var progress = service is null ? null : StepProgress.Of(pass.View, service);
        progress = progress is { IsComplete: false } ? progress : new(0, 1) { Problem = "" };
        if (pass.GiveUp(step, progress, spec) is { } problem)
        {
            StepVerdict.Fail(pass, step, $"did not begin: {reason}{UpdateFailure.Detail(problem)}");
        }
    }

    /// <summary>Gives up a step that another command has overtaken while it waited, and returns whether it has.</summary>
    private static bool Supersede(DeploymentPass pass, DeploymentStep step)
    {
        var service = pass.ServiceOf(step);
        var lost = DependencyLabel
            .In(step.Staged!)
            .FirstOrDefault(one => pass.StepOf(one.Service) is { IsJob: true, State: StepState.Superseded });
        var text = service switch
        {
            null when step.ServiceId.Length > 0 => "it was removed before its turn",
            _ when lost is not null => $"another command has replaced its job {lost.Service}",

            // The update of an earlier deployment may still fail.
            null or { Update: { Kind: UpdateKind.Rollback, Cause: not UpdateCause.None } } => null,
            _ => StepVerdict.HasRelease(service, step.From) ? null : "another command has given it another release",
        };
        if (text is not null)
        {
            pass.Set(step with { State = StepState.Superseded, Text = text, Staged = null });
        }

        return text is not null;
    }

    /// <summary>A rollback waits for nothing, and the tasks of a first deployment wait instead of its services.</summary>
    private static bool IsDue(DeploymentPass pass, DeploymentStep step)
    {
        var spec = step.Staged!;
        if (pass.Deployment.IsFirst || pass.Deployment.Kind == DeploymentKind.Rollback || DeploymentPlan.HasNoTasks(spec))
        {
            return true;
        }

        // A change of settings needs no other service to be up.
        var needsTasks = step.IsJob || pass.ServiceOf(step) is not { } service || DeploymentPlan.NeedsTasks(pass.View, service, spec);
        var dependencies = DependencyGate.Of(spec, name => pass.StepOf(name)?.Staged ?? pass.View.Services.FindByName(name)?.Spec);
        foreach (var dependency in dependencies.Where(one => needsTasks || one.Condition == DependencyCondition.Completed))
        {
            if (Unmet(pass, dependency) is { } reason)
            {
                Wait(pass, step, spec, dependency, reason);
                return false;
            }
        }

        return true;
    }

    /// <summary>What a dependency has done before its own step says nothing about this deployment.</summary>
    private static string? Unmet(DeploymentPass pass, ServiceDependency dependency)
    {
        if (dependency.IsOptional && pass.StepOf(dependency.Service) is { Action: >= StepAction.Remove })
        {
            return null;
        }

        var isOpen = pass.StepOf(dependency.Service) switch
        {
            { Action: StepAction.Apply, State: StepState.Waiting } => true,
            { } other => StepVerdict.IsUnderWay(other) && dependency.Condition != DependencyCondition.Started,
            null => false,
        };
        return isOpen ? DependencyGate.TextOf(dependency) : DependencyGate.Unmet(pass.View, dependency);
    }

    private static void Begin(DeploymentPass pass, DeploymentStep step)
    {
        try
        {
            StepChange.Apply(pass, step);
            pass.Excuse(step);
        }
        catch (ControlException e)
        {
            // Another step may be about to give up the port or the host name.
            pass.Set(step with { Text = $"waiting, because {e.Reason}" });
            if (pass.Deployment.Steps.Any(other => other.State == StepState.Running))
            {
                pass.Excuse(step);
            }
            else if (pass.GiveUp(step, new(0, 1) { Problem = e.Reason, IsFinal = true }, step.Staged!) is { } problem)
            {
                StepVerdict.Fail(pass, step, $"did not begin{UpdateFailure.Detail(problem)}");
            }
        }
    }
}
