using System.Collections.Immutable;
using Swarm.Manager.Allocation;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Orchestration.Slots;

/// <summary>Finds the tasks that the current revision must replace. Those that would be no different may stay.</summary>
internal sealed class SpecDrift(StoreView? view, Service service)
{
    private readonly Dictionary<long, bool> _differs = [];
    private readonly Dictionary<ImmutableArray<string>, ImmutableArray<Constraint>> _parsed = [];

    /// <summary>For jobs, only the iteration counts. As in Docker, a task is not replaced for constraints that its node meets.</summary>
    internal bool HasDrifted(SwarmTask task)
    {
        if (service.Spec.Mode.IsJob())
        {
            return task.JobIteration != service.Job?.Iteration;
        }

        if (task.SpecVersion == service.SpecVersion)
        {
            return false;
        }

        return Differs(task) || (IsOutdated(task) && !IsWellPlaced(task)) || HasOtherPorts(task) || NeedsCanaryForRoute(task);
    }

    /// <summary>Returns whether a task that has not started yet would be created differently now.</summary>
    internal bool IsOutdated(SwarmTask waiting) =>
        Differs(waiting) || !waiting.Spec.Placement.Constraints.SequenceEqual(service.Spec.Task.Placement.Constraints);

    internal bool Meets(Node node, TaskSpec spec)
    {
        if (!_parsed.TryGetValue(spec.Placement.Constraints, out var constraints))
        {
            _parsed[spec.Placement.Constraints] = constraints = Constraint.Parse(spec.Placement.Constraints, out _) ?? [];
        }

        return constraints.All(one => one.IsSatisfiedBy(node));
    }

    private static TaskSpec Unconstrained(TaskSpec spec) =>
        ComparableSpec.Of(spec with { Placement = spec.Placement with { Constraints = [] } });

    /// <summary>All tasks of a version were created from the same spec.</summary>
    private bool Differs(SwarmTask task)
    {
        if (!_differs.TryGetValue(task.SpecVersion, out var differs))
        {
            differs = !Codec.AreEqual(Unconstrained(task.Spec), Unconstrained(TaskFactory.SpecOf(service.Spec)));
            _differs[task.SpecVersion] = differs;
        }

        return differs;
    }

    private bool IsWellPlaced(SwarmTask task) =>
        task.Status.State >= TaskState.Assigned && view?.Nodes.Find(task.NodeId) is { } node && Meets(node, service.Spec.Task);

    /// <summary>Without canaries, a new port, scheme or prefix of a site needs no new task.</summary>
    private bool NeedsCanaryForRoute(SwarmTask task)
    {
        if (task.Revision == service.History.Current || CanaryLabel.CountIn(service.Spec) is not > 0)
        {
            return false;
        }

        // The service may have become a site after the task was created.
        var own = SiteLabels.Find(new() { Annotations = new() { Labels = task.ServiceLabels.SetItem(SiteLabels.Name, "any") } });
        return SiteLabels.Find(service.Spec) is { } site && site.Route() != own?.Route();
    }

    /// <summary>What the allocator has not given to a task yet will follow the current spec.</summary>
    private bool HasOtherPorts(SwarmTask task)
    {
        var hasHostPorts = task.ShownState >= TaskState.Pending || !task.Status.HostPorts.IsEmpty;
        if (hasHostPorts && !HostPorts.Satisfy(task.Status.HostPorts, HostPorts.Of(service.Spec)))
        {
            return true;
        }

        var hasAddresses = task.Status.State >= TaskState.Pending;
        return hasAddresses && !NetworkNeeds.SatisfiesIngress(task, service.Spec);
    }
}
