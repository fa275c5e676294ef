using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Forecasts.Rehearsals;
using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Forecasts;

internal enum ActKind
{
    /// <summary>The task's data gets a node to move to.</summary>
    Moves,

    /// <summary>A task gets one of several nodes.</summary>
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

/// <summary>
/// A step of a rehearsal that reads what the nodes have, or changes it. Their load is the tasks of all services, which break ties. Their
/// room is what reservations and host ports leave.
/// </summary>
/// <param name="Index">That of its commit.</param>
/// <param name="Overlaps">Whether the service may take its next step before this one has ended.</param>
internal sealed record Act(ActKind Kind, SwarmTask Task, long Index, bool IsLate, bool Overlaps)
{
    internal bool IsOfScheduler => Kind is ActKind.Chooses or ActKind.Returns or ActKind.Waits;

    internal bool HasChoice => Kind is ActKind.Moves or ActKind.Chooses;

    internal bool ReadsLoad => Kind == ActKind.Moves || (Kind == ActKind.Chooses && IsTieBreak(Task.PlacementReason?.Criterion));

    internal bool ReadsRoom => NeedsRoom && (IsOfScheduler || Kind == ActKind.Moves);

    internal bool ChangesLoad => NeedsRoom || Kind != ActKind.Waits;

    /// <summary>A task that returns has claimed its room before.</summary>
    internal bool ChangesRoom => NeedsRoom && Kind != ActKind.Returns;

    private bool NeedsRoom => KeptPlaces.NeedsRoom(Task);

    internal static IEnumerable<Act> In(Scene scene)
    {
        var view = scene.Commit.View;
        foreach (var change in scene.Commit.Changes)
        {
            if (change is { Old: SwarmTask old, New: SwarmTask task } && KindOf(view, old, task) is { } kind)
            {
                yield return new(kind, task, view.Index, scene.IsLate, MayOverlap(view, kind, task));
            }
            else if (change is { Old: ServiceVolume { Move: null }, New: ServiceVolume { Move: not null } volume })
            {
                foreach (var user in new VolumeMap(view).UsersOf(volume))
                {
                    yield return new(ActKind.Moves, KeptPlaces.WithPorts(view, user), view.Index, scene.IsLate, Overlaps: false);
                }
            }
        }
    }

    private static bool IsTieBreak(PlacementCriterion? criterion) =>
        criterion is PlacementCriterion.Load or PlacementCriterion.Tasks or PlacementCriterion.Tie;

    private static ActKind? KindOf(StoreView view, SwarmTask old, SwarmTask task)
    {
        if (old.Status.State < TaskState.Assigned)
        {
            var isTied = task.PlacementReason?.Criterion is PlacementCriterion.OwnNode or PlacementCriterion.Data;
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
        task.DesiredState != TaskState.Remove
        && view.TasksOfService(task.ServiceId).Any(next => next.Slot == task.Slot && next.DesiredState == TaskState.Ready);
}
