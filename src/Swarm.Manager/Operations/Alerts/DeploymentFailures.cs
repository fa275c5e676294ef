using Swarm.Manager.Control.Requests;
using Swarm.Manager.Operations.Checkups;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Alerts;

/// <summary>Reports a failed deployment as one failure, which also stands for the updates of its services.</summary>
internal static class DeploymentFailures
{
    internal const string Topic = DeploymentTrouble.Topic;

    internal static IEnumerable<Failure> Of(StoreView view) =>
        from failed in DeploymentTrouble.Of(view)
        let finding = DeploymentTrouble.FindingOf(view, failed)
        select new Failure(new(Topic, $"{failed.Stack} {failed.Number}"), finding.Text, finding.Advice, Urgency.Immediate)
        {
            Since = failed.FailedAt,
        };

    /// <summary>Returns whether a deployment reports the failure of the update to this revision, or is about to.</summary>
    internal static bool Cover(StoreView view, Service service, int revision) =>
        view.DeploymentsOf(service.Stack())
            .Exists(one =>
                one is { IsFirst: false, Outcome: DeploymentOutcome.Running or DeploymentOutcome.Failed }
                && one.Steps.Any(step => step.ServiceId == service.Id && step.Action != StepAction.None && step.To == revision)
            );
}
