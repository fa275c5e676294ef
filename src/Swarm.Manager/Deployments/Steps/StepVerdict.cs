using Swarm.Manager.Control;
using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.History;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>Decides whether a step that has begun is done, or has failed.</summary>
internal static class StepVerdict
{
    private static readonly TimeSpan DefaultMonitor = TimeSpan.FromSeconds(5);

    internal static bool IsUnderWay(DeploymentStep step) => step.State is StepState.Running or StepState.Holding or StepState.RollingBack;

    /// <summary>Returns whether the service has the release of this revision. A restart is no other release.</summary>
    internal static bool HasRelease(Service service, int revision) =>
        service.History.Current == revision
        || (RevisionArchive.SpecOf(service, revision) is { } given && !SpecParts.IsOtherRelease(given, service.Spec));

    internal static void Judge(DeploymentPass pass, DeploymentStep step)
    {
        if (pass.ServiceOf(step) is not { } service)
        {
            pass.Set(step with { State = StepState.Superseded, Text = "it was removed before it converged" });
        }
        else if (IsLeft(step, service.Update))
        {
            FollowRollback(pass, step, service);
        }
        else if (!HasRelease(service, step.To))
        {
            pass.Set(step with { State = StepState.Superseded, Text = "another command has given it another release" });
        }
        else if (DependencyGate.FirstUnmet(pass.View, service) is { } dependency)
        {
            WaitAtGate(pass, step, service, dependency);
        }
        else if (new UpdateTerms(service).IsUnfinished)
        {
            FollowUpdate(pass, step, service);
        }
        else
        {
            FollowTasks(pass, step with { State = StepState.Running, Text = "" }, service);
        }
    }

    internal static void Fail(DeploymentPass pass, DeploymentStep step, string text)
    {
        pass.Set(step with { State = StepState.Failed, Text = text, Staged = null });
        pass.Fail($"{(step.IsJob ? "job" : "service")} {step.Name} has failed");
    }

    private static bool IsLeft(DeploymentStep step, ServiceUpdate? update) =>
        update is { Kind: UpdateKind.Rollback }
        && (step.State == StepState.RollingBack || (update.From == step.To && update.To != step.To));

    /// <summary>Only the services of a first deployment exist before their dependencies are met.</summary>
    private static void WaitAtGate(DeploymentPass pass, DeploymentStep step, Service service, ServiceDependency dependency)
    {
        var reason = DependencyGate.Unmet(pass.View, dependency)!;
        if (pass.Deployment.FailedAt is not null)
        {
            pass.Set(step with { State = StepState.Waiting, Text = reason });
            return;
        }

        StepStart.Wait(pass, step, service.Spec, dependency, reason);
    }

    private static void FollowRollback(DeploymentPass pass, DeploymentStep step, Service service)
    {
        var update = service.Update!;
        pass.Fail($"service {step.Name} was rolled back");
        if (step.State != StepState.RollingBack)
        {
            pass.Excuse(step);
        }

        if (update.Phase == UpdatePhase.Completed)
        {
            var text = update.Cause == UpdateCause.None ? "manually requested rollback" : $"update rolled back due to {update.CauseText}";
            pass.Set(step with { State = StepState.RolledBack, Text = text });
            return;
        }

        var isStuck = update.Phase == UpdatePhase.Paused || pass.GiveUp(step, ProgressOfUpdate(pass, service), service.Spec) is not null;
        pass.Set(step with { State = isStuck ? StepState.Failed : StepState.RollingBack, Text = service.UpdateStatus!.Message });
    }

    private static void FollowUpdate(DeploymentPass pass, DeploymentStep step, Service service)
    {
        var (update, message) = (service.Update!, service.UpdateStatus!.Message);
        if (update.Phase == UpdatePhase.Paused)
        {
            Fail(pass, step, message);
            return;
        }

        if (update.Phase == UpdatePhase.Holding)
        {
            pass.Set(step with { State = StepState.Holding, Text = message });
            pass.Excuse(step);
            return;
        }

        pass.Set(step with { State = StepState.Running, Text = "" });
        if (GiveUp(pass, step, ProgressOfUpdate(pass, service), service.Spec) is null)
        {
            return;
        }

        if (update.Kind == UpdateKind.Rollback)
        {
            // A rollback is better late than never, so it goes on without its deployment.
            Fail(pass, step, message);
        }
        else if (pass.HasRoom)
        {
            var cause = $"a task that did not start within {Patience.LimitOf(service.Spec).TotalSeconds}s";
            pass.Write(UpdateFailure.Stop(pass.View, service, UpdateCause.Deadline, cause + UpdateFailure.Detail(update.WaitText)));
        }
    }

    /// <summary>The orchestrator judges the tasks of an update, and has recorded what it waits for.</summary>
    private static StepProgress ProgressOfUpdate(DeploymentPass pass, Service service)
    {
        var progress = StepProgress.Of(pass.View, service);
        var isStuck =
            service.Update!.Wait
            is UpdateObstacle.Placement
                or UpdateObstacle.Node
                or UpdateObstacle.FailedMove
                or UpdateObstacle.Retry
                or UpdateObstacle.Other;
        return new(progress.Done, progress.Wanted) { Problem = isStuck ? service.Update.WaitText : null, IsBusy = true };
    }

    private static void FollowTasks(DeploymentPass pass, DeploymentStep step, Service service)
    {
        var progress = StepProgress.Of(pass.View, service);
        var runsBySchedule = service.Job is not null && !step.IsJob;
        if (runsBySchedule || (progress.IsComplete && IsSettled(pass, service, progress)))
        {
            pass.Set(step with { State = StepState.Done });
        }
        else if (service.Update is { FailedSlots.Length: > 0, Slots: > 0 } && !progress.IsComplete && progress.IsFinal)
        {
            Fail(pass, step, service.UpdateStatus?.Message ?? UpdateText.FailuresOf(service.Update));
        }
        else if (GiveUp(pass, step, progress, service.Spec) is { } problem)
        {
            var reached = $"{progress.Done} out of {progress.Wanted} tasks{(step.IsJob ? " complete" : "")}";
            step = step with { FailedTaskId = progress.Failed?.Id ?? "" };
            Fail(pass, step, $"did not converge ({reached}){UpdateFailure.Detail(problem)}");
        }
        else
        {
            pass.Set(step);
        }
    }

    /// <summary>An update has watched its tasks, unless it tolerated failures. A task that keeps crashing also runs now and then.</summary>
    private static bool IsSettled(DeploymentPass pass, Service service, StepProgress progress)
    {
        // The orchestrator may have yet to begin the update, although enough tasks are right, as after a return to an earlier release.
        if (service is { Job: null, Update: null } && DeploymentPlan.HasOldTasks(pass.View, service))
        {
            return false;
        }

        var isWatched = service.Update is { FailedSlots: [], CompletedAt: { } completed } && completed >= progress.DoneAt;
        var monitor = service.Spec.Update?.Monitor > TimeSpan.Zero ? service.Spec.Update.Monitor : DefaultMonitor;
        return service.Job is not null || isWatched || pass.HasPassed(progress.DoneAt + monitor);
    }

    /// <summary>A service that the deployment does not change must not keep the others from their release, so it fails last.</summary>
    private static string? GiveUp(DeploymentPass pass, DeploymentStep step, StepProgress progress, ServiceSpec spec)
    {
        var problem = pass.GiveUp(step, progress, spec);
        var isLast = step.Action != StepAction.Watch || !pass.Stored.Steps.Any(IsAtWork);
        return isLast ? problem : null;

        static bool IsAtWork(DeploymentStep other) =>
            other is { Action: StepAction.Apply } and ({ State: StepState.Running, Text: "" } or { State: StepState.Holding });
    }
}
