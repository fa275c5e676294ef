using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>Says how a due group goes on: it waits for a dependency, competes for room, or else is placed at once.</summary>
internal sealed record Admission(WaitingGroup Group)
{
    internal WaitReason? UnmetDependency { get; private init; }

    internal bool Competes => Nodes is not null;

    /// <summary>Known only for a group that competes.</summary>
    internal PossibleNodes? Nodes { get; private init; }

    /// <summary>Whether a task may take the room of an earlier one of its slot.</summary>
    private bool HasReplacements { get; init; }

    internal static Admission Of(Draft draft, WaitingGroup group)
    {
        var (view, first) = (draft.View, group.First);
        if (view.Services.Find(group.Key.ServiceId) is { } service && DependencyGate.Reason(view, service, first) is { } dependency)
        {
            return new(group) { UnmetDependency = new(TaskObstacle.Dependency, dependency) };
        }

        return new(group)
        {
            Nodes = KeptPlaces.NeedsRoom(first) ? new(first, draft.CandidatesFor(first)) : null,
            HasReplacements = group.Tasks.Any(task => IsReplacement(view, task)),
        };
    }

    /// <summary>Returns the id of the only node of a task that competes, or <c>null</c> if it has a choice.</summary>
    internal string? OnlyNodeOf(StoreView view, SwarmTask task) => Nodes?.OnlyOneOf(view, task);

    /// <summary>Returns whether the group's tasks may find the nodes different, so that each needs a choice of its own.</summary>
    internal bool TasksDiffer(StoreView view, SwarmTask first) =>
        HasReplacements || OnlyNodeOf(view, first) is not null || MayHaveData(view, first);

    private static bool IsReplacement(StoreView view, SwarmTask task) =>
        task is { DesiredState: TaskState.Ready, PredecessorId.Length: > 0 } or { KeptPlace: not null }
        || Predecessors.Of(view, task) is not null;

    private static bool MayHaveData(StoreView view, SwarmTask task)
    {
        var mayHaveVolumes = NamedVolume.MayBeIn(task.Spec) || VolumePlacement.AnonymousVolumesOf(view, task).Count > 0;
        var awaitsData = !TaskNeeds.AwaitedBy(view, task).IsEmpty;
        return mayHaveVolumes || awaitsData || MayHaveHome(view, task);
    }

    private static bool MayHaveHome(StoreView view, SwarmTask task)
    {
        var mounts = task.Spec.Container.Mounts;
        if (task.NodeId.Length > 0 || mounts.IsDefaultOrEmpty || view.Services.Find(task.ServiceId) is not { } service)
        {
            return false;
        }

        return mounts.Any(mount => MountClass.Of(service.Spec, mount).IsOwned) || BindHome.Of(view, task) is not null;
    }
}
