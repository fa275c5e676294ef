using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Checkups;

/// <summary>Finds the stacks whose last deployment has failed. A first one keeps trying, so its services speak for themselves.</summary>
internal static class DeploymentTrouble
{
    internal const string Topic = "deployment";

    private static readonly TableIndex<Deployment> Failed = TableIndex<Deployment>.Where(one =>
        one is { FailedAt: not null, IsFirst: false, IsAnswered: false }
    );

    internal static IEnumerable<Deployment> Of(StoreView view) =>
        view.Deployments.In(Failed).Where(one => view.DeploymentsOf(one.Stack)[^1].Id == one.Id);

    /// <summary>It is a warning, because the earlier release keeps running.</summary>
    internal static Finding FindingOf(Deployment failed) =>
        Finding.Warning(
            Topic,
            $"deployment {failed.Number} of stack {failed.Stack} has failed: {failed.Cause}",
            $"swarm stack history {failed.Stack} {failed.Number} shows why; deploy again, or undo it: swarm stack rollback {failed.Stack}"
        );
}
