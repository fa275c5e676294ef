using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>
/// Tells whether a task matches its service's current spec, by the orchestrator's rules. Scaling does not outdate
/// tasks.
/// </summary>
/// <param name="view">
/// Provides the nodes: a task is current if its node meets the changed constraints. Without a view, nodes are not
/// considered.
/// </param>
public sealed class TaskFreshness(Service service, StoreView? view = null)
{
    private readonly SpecDrift _drift = new(view, service);

    public bool IsUpToDate(SwarmTask task) => !_drift.HasDrifted(task);
}
