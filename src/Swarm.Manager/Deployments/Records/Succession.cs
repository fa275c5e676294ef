using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Dependencies;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Deployments.Records;

/// <summary>Begins and ends the deployments of a stack, of which one runs at a time.</summary>
internal static class Succession
{
    /// <summary>A step is written together with its deployment, and both must fit into one entry of the log.</summary>
    internal const int MaxBytes = 448 << 10;

    private const int TooLarge = 412;

    internal static readonly int MaxKept = Thresholds.Current.Deployments;

    /// <summary>Numbers a deployment, and lets it take over from the one before.</summary>
    /// <param name="transaction">Receives the changes.</param>
    /// <param name="stopsJobs">Whether the jobs that it would wait for are stopped.</param>
    internal static Deployment Begin(StoreView view, StoreTransaction transaction, Deployment next, bool stopsJobs)
    {
        var history = view.DeploymentsOf(next.Stack);
        var last = history.LastOrDefault();
        var number = (last?.Number ?? 0) + 1;
        var running = last is { Outcome: DeploymentOutcome.Running } ? last : null;
        next = next with { Id = Deployment.IdOf(next.Stack, number), Number = number, Supersedes = running?.Number ?? 0 };
        transaction.Create(next);
        if (last is not null)
        {
            // Writing it also proves that it is still the last one.
            transaction.Update(running is null ? last : TakenOver(running, next, view.Now));
        }

        // Failures must not displace the release that is in service.
        var inService = history.FindLast(one => one is { Outcome: DeploymentOutcome.Completed, Kind: not DeploymentKind.Rollback });
        foreach (var old in history.Where(one => one != inService && one != last).Take(history.Count + 1 - MaxKept))
        {
            transaction.Delete(old);
        }

        // The flag also holds for a task that has no node yet.
        var stopped = stopsJobs ? StackJobs.ConcernedBy(view, next).ToList() : [];
        foreach (var job in stopped.Where(job => StackJobs.IsRunning(view, job)).UnionBy(GivenUp(view, last, next), job => job.Id))
        {
            transaction.Update(StackJobs.Held(job, letsTasksFinish: !stopped.Contains(job)));
        }

        foreach (var service in next.Steps.Where(step => step.Staged is not null).Select(step => view.Services.Find(step.ServiceId)))
        {
            if (service is { Job: null } && DependencyGate.Reason(view, service) is not null)
            {
                transaction.Update(DependencyGate.Barred(service));
            }
        }

        return next;
    }

    /// <summary>Returns the deployment in a form that fits into an entry of the log.</summary>
    /// <exception cref="ControlException">There is none.</exception>
    internal static Deployment Fitted(StoreView view, Deployment next)
    {
        if (Codec.Serialize(next).Length <= MaxBytes)
        {
            return next;
        }

        // A leader of 1.4 would find no steps in it. This gate is deleted in 1.6.
        const string remedy = "deploy fewer services at a time, by naming them after the stack";
        var excess = $"the changed services exceed the {MaxBytes >> 10} KiB that a deployment holds";
        if (ClusterLevel.Of(view.Nodes).ObstacleTo(Release.V1_5) is { } obstacle)
        {
            throw new ControlException(TooLarge, $"{excess} while {obstacle}: upgrade that node, or {remedy}");
        }

        var large = next with { IsLarge = true };
        if (Codec.Serialize(large).Length > MaxBytes)
        {
            throw new ControlException(TooLarge, $"even when compressed, {excess}: {remedy}");
        }

        return large;
    }

    /// <summary>Ends a deployment from outside. One that has failed keeps that outcome.</summary>
    internal static Deployment Interrupted(Deployment deployment, string cause, DateTimeOffset now) =>
        deployment.FailedAt is null
            ? Ended(deployment, DeploymentOutcome.Superseded, cause, now)
            : Ended(deployment, DeploymentOutcome.Failed, deployment.Cause, now);

    /// <summary>Returns the cause of a failed deployment that does not get the rollback which its user has asked for.</summary>
    internal static string NotUndone(Deployment failed, string obstacle) =>
        $"{failed.Cause}; the deployment was not undone, because {obstacle}";

    /// <summary>Its staged specs are never applied.</summary>
    internal static Deployment Ended(Deployment deployment, DeploymentOutcome outcome, string cause, DateTimeOffset now) =>
        deployment with
        {
            Outcome = outcome,
            Cause = cause,
            EndedAt = now,
            Steps = [.. deployment.Steps.Select(step => step with { Staged = null })],
        };

    private static Deployment TakenOver(Deployment running, Deployment next, DateTimeOffset now)
    {
        var takeover = $"deployment {next.Number} has taken over";
        var losesRollback = running is { RollsBackOnFailure: true, FailedAt: not null } && !next.Undoes.Contains(running.Number);
        return Interrupted(losesRollback ? running with { Cause = NotUndone(running, takeover) } : running, takeover, now);
    }

    /// <summary>Returns the unfinished jobs that the next deployment runs anew, or that nobody would watch any more.</summary>
    private static IEnumerable<Service> GivenUp(StoreView view, Deployment? last, Deployment next)
    {
        var begun = last is { Outcome: DeploymentOutcome.Running } ? last.Steps.Where(step => step.State == StepState.Running) : [];
        var watched = next.Steps.Where(step => step.Action == StepAction.Watch).Select(step => step.ServiceId);
        return from step in next.Steps.Where(step => step.IsChange).Concat(begun).ExceptBy(watched, step => step.ServiceId)
            let job = view.Services.Find(step.ServiceId)
            where job is { PendingDelete: false, Job.IsHeld: false } && StackJobs.IsJob(job.Spec)
            where DependencyGate.Unmet(view, new(step.Name, DependencyCondition.Completed, IsOptional: false)) is not null
            select job;
    }
}
