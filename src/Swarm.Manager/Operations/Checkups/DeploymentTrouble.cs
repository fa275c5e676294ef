using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Checkups;

/// <summary>Finds the failed deployments that no user has answered.</summary>
internal static class DeploymentTrouble
{
    internal const string Topic = "deployment";

    private static readonly TableIndex<Deployment> Failed = TableIndex<Deployment>.Where(one =>
        one is { FailedAt: not null, IsFirst: false, IsAnswered: false }
    );

    internal static IEnumerable<Deployment> Of(StoreView view) =>
        view.Deployments.In(Failed).Where(one => view.OpenFailureOf(one.Stack)?.Id == one.Id);

    /// <summary>It is a warning, because the earlier release keeps running.</summary>
    internal static Finding FindingOf(StoreView view, Deployment failed)
    {
        var (stack, number) = (failed.Stack, failed.Number);
        var remedy = failed switch
        {
            _ when failed.HasUndoneItself(view.DeploymentsOf(stack)) => "it was rolled back, so deploy a repair or the earlier files",
            { Undoes: [var oldest, ..] } => $"deploy, or try it again: swarm stack rollback --to {oldest - 1} {stack} {number}",
            _ => $"deploy again, or undo it: swarm stack rollback {stack} {number}",
        };
        return Finding.Warning(
            Topic,
            $"deployment {number} of stack {stack} has failed: {failed.Cause}",
            $"swarm stack history {stack} {number} shows why; {remedy}"
        );
    }
}
