using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Forecasts.Rehearsals;
using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Forecasts;

internal enum ActKind
{
    /// <summary>A task gets one of several nodes, or a move gets its target.</summary>
    Chooses,

    /// <summary>A task gets the node of its slot or of its data.</summary>
    Returns,

    /// <summary>A task finds no node.</summary>
    Waits,

    /// <summary>A task is told to stop, and no longer counts for the spread.</summary>
    Leaves,

    /// <summary>A task ends, and frees its room.</summary>
    Ends,
}

/// <summary>A step of a rehearsal that depends on what the nodes have, or changes it.</summary>
/// <param name="Index">That of its commit.</param>
internal sealed record Act(ActKind Kind, SwarmTask Task, long Index, bool IsLate)
{
    /// <summary>Whether the service may take its next step before this one has ended.</summary>
    internal bool Overlaps { get; private init; }

    internal bool NeedsRoom => KeptPlaces.NeedsRoom(Task);

    internal bool IsDecision => Kind is ActKind.Chooses or ActKind.Returns or ActKind.Waits;

    internal static IEnumerable<Act> In(Scene scene)
    {
        var view = scene.Commit.View;
        foreach (var change in scene.Commit.Changes)
        {
            if (change is { Old: SwarmTask old, New: SwarmTask task } && KindOf(view, old, task) is { } kind)
            {
                yield return new(kind, task, view.Index, scene.IsLate) { Overlaps = MayOverlap(view, kind, task) };
            }
            else if (change is { Old: ServiceVolume { Move: null }, New: ServiceVolume { Move: not null } volume })
            {
                foreach (var user in new VolumeMap(view).UsersOf(volume))
                {
                    yield return new(ActKind.Chooses, KeptPlaces.WithPorts(view, user), view.Index, scene.IsLate);
                }
            }
        }
    }

    private static ActKind? KindOf(StoreView view, SwarmTask old, SwarmTask task)
    {
        if (old.Status.State < TaskState.Assigned)
        {
            var isTied = old.NodeId.Length > 0 || HasDataOnItsNode(view, task);
            return task.Status switch
            {
                { State: TaskState.Assigned } => isTied ? ActKind.Returns : ActKind.Chooses,
                { Obstacle: TaskObstacle.NoNode } when old.Status.Obstacle != TaskObstacle.NoNode => ActKind.Waits,
                _ => null,
            };
        }

        // No placement depends on what happens on a node that takes no tasks.
        if (old.Status.State.IsTerminal() || view.Nodes.Find(task.NodeId) is not { } node || !NodeHealth.TakesTasks(node))
        {
            return null;
        }

        if (task.Status.State.IsTerminal())
        {
            return KeptPlaces.NeedsRoom(task) || task.DesiredState <= TaskState.Running ? ActKind.Ends : null;
        }

        return old.DesiredState <= TaskState.Running && task.DesiredState > TaskState.Running ? ActKind.Leaves : null;
    }

    private static bool HasDataOnItsNode(StoreView view, SwarmTask task) =>
        BindHome.Of(view, task) is not null
        || new VolumeMap(view).Of(task).Any(volume => volume.NodeId == task.NodeId && volume.FirstTaskId != task.Id);

    private static bool MayOverlap(StoreView view, ActKind kind, SwarmTask task)
    {
        if (view.Services.Find(task.ServiceId) is not { } service)
        {
            return false;
        }

        var replacesSeveral = new UpdateTerms(service).Config.Parallelism != 1;
        return kind switch
        {
            ActKind.Ends => task.JobIteration is not null,
            ActKind.Leaves => KeptPlaces.NeedsRoom(task) && (replacesSeveral || !IsAwaited(view, task)),
            _ => replacesSeveral && task.PredecessorId.Length > 0,
        };
    }

    /// <summary>Returns whether the slot's next task starts only when this one has ended.</summary>
    private static bool IsAwaited(StoreView view, SwarmTask task) =>
        view.TasksOfService(task.ServiceId).Any(next => next.Slot == task.Slot && next.DesiredState == TaskState.Ready);
}
