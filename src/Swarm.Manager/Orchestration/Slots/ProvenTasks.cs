using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Orchestration.Slots;

/// <summary>Keeps a service's last proven task until a replacement has lasted. One that has just started may soon crash.</summary>
internal sealed class ProvenTasks(StoreView view, Service service, DateTimeOffset now)
{
    private readonly UpdateTerms _terms = new(service);

    /// <summary>It does not ask whether the task's node is alive.</summary>
    internal bool HasLasted(SwarmTask task) => task.Status.IsUp && ProvenAt(task) <= now;

    /// <summary>Returns the time until another task is proven too, or <c>null</c> if this one is not, or if no other serves.</summary>
    /// <param name="isLeaving">Says which of the other tasks that serve are about to stop too.</param>
    internal TimeSpan? TimeToKeep(SwarmTask task, Func<SwarmTask, bool> isLeaving)
    {
        if (!HasLasted(task) || !ServingTasks.Serves(view, task))
        {
            return null;
        }

        var others = ServingTasks.OthersOf(view, task, isLeaving);
        return others.Any(HasLasted) ? TimeSpan.Zero : others.Min(TimeSpan? (other) => ProvenAt(other) - now);
    }

    /// <summary>The record's own time would not do, because a rebalance or a new revision number rewrites running tasks.</summary>
    private DateTimeOffset ProvenAt(SwarmTask serving) =>
        (serving.Status.ReportedAt ?? serving.Meta.UpdatedAt) - serving.Uptime + _terms.ProofTimeOf(serving);
}
