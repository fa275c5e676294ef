using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control.Requests;

/// <summary>Finds the deployments of stacks.</summary>
public static class DeploymentLookup
{
    private static readonly TableIndex<Deployment> ByStack = new(deployment => [deployment.Stack]);

    private static readonly TableIndex<Deployment> Running = new(deployment =>
        deployment.Outcome == DeploymentOutcome.Running ? [deployment.Stack] : []
    );

    /// <summary>Returns the history of a stack, oldest first.</summary>
    public static List<Deployment> DeploymentsOf(this StoreView view, string stack) =>
        [.. view.Deployments.In(ByStack)[stack].OrderBy(deployment => deployment.Number)];

    /// <summary>Returns the rollback that has taken over from a deployment in order to undo it, or <c>null</c>.</summary>
    public static Deployment? RollbackIn(this Deployment deployment, List<Deployment> history) =>
        history.Find(next => next.Supersedes == deployment.Number && next.Undoes.SequenceEqual([deployment.Number]));

    internal static bool HasUndoneItself(this Deployment deployment, List<Deployment> history) =>
        deployment is { RollsBackOnFailure: true, FailedAt: not null } && deployment.RollbackIn(history) is not null;

    /// <summary>Returns a stack's latest failed deployment, unless a user has answered it by a rollback or another deployment.</summary>
    internal static Deployment? OpenFailureOf(this StoreView view, string stack)
    {
        // A first deployment keeps trying, so its services speak for themselves.
        var history = view.DeploymentsOf(stack);
        if (history.FindLast(one => one.FailedAt is not null) is not { IsFirst: false, IsAnswered: false } failed)
        {
            return null;
        }

        var byUsers = history.Where(one => one.Number > failed.Number).Skip(failed.HasUndoneItself(history) ? 1 : 0);
        return byUsers.Any(Answers) ? null : failed;

        bool Answers(Deployment later) => later.Kind == DeploymentKind.Rollback || view.Covers(later.Steps, failed);
    }

    /// <summary>Returns whether steps concern each service that has made a deployment fail. Those of named services may not.</summary>
    internal static bool Covers(this StoreView view, IEnumerable<DeploymentStep> steps, Deployment failed) =>
        failed
            .Steps.Where(step => step.IsCulprit && view.Services.Find(step.ServiceId) is { PendingDelete: false })
            .All(culprit => steps.Any(step => step.Name == culprit.Name));

    internal static IEnumerable<Deployment> RunningDeployments(this StoreView view) => view.Deployments.In(Running);

    internal static Deployment? RunningDeploymentOf(this StoreView view, string stack) =>
        view.Deployments.In(Running)[stack].FirstOrDefault();

    internal static Deployment? RunningDeploymentOf(this StoreView view, Service service) => view.RunningDeploymentOf(service.Stack());

    /// <summary>Returns the name of the service's stack, which is empty if it has none.</summary>
    internal static string Stack(this Service service) => service.Spec.Annotations.Labels.GetValueOrDefault(StackName.Label, "");

    /// <summary>Returns whether a stack has any service that was not removed.</summary>
    public static bool HasStack(this StoreView view, string stack) => view.ServicesOfStack(stack).Any(service => !service.PendingDelete);

    /// <summary>Returns whether all services were removed that a deployment was to keep, as by `stack rm`.</summary>
    internal static bool HasLostItsStack(this StoreView view, Deployment deployment) =>
        deployment.Steps.Any(step => step is { ServiceId.Length: > 0, Action: not (StepAction.Remove or StepAction.MakeWay) })
        && !view.HasStack(deployment.Stack);

    /// <summary>Returns the specs that deployments have yet to apply, each as a service that is not stored.</summary>
    internal static IEnumerable<Service> StagedServices(this StoreView view) =>
        from deployment in view.RunningDeployments()
        where !view.HasLostItsStack(deployment)
        from step in deployment.Steps
        where step.Staged is not null
        select new Service { Id = step.ServiceId, Spec = step.Staged! };
}
