using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Begins a move for each group of volumes whose node no longer suits its tasks, and ends moves that lost their purpose.</summary>
internal sealed class MovePlanningLoop : ControlLoop
{
    private const string All = "";

    /// <summary>The pause after a failed move. It doubles with each further failure.</summary>
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(5);

    /// <summary>Time for which a failure stays visible if the move is not tried again.</summary>
    private static readonly TimeSpan FailureLifetime = TimeSpan.FromMinutes(1);

    /// <summary>Tasks that end make room on their nodes, and do not wake this loop.</summary>
    private static readonly TimeSpan Recheck = TimeSpan.FromSeconds(1);

    internal override string Name => "volume planner";

    protected override void Begin(StoreView view) => Mark(All);

    internal override void Observe(StoreCommit commit)
    {
        if (
            commit.View.Volumes.Count > 0
            && (VolumeMap.IsAffectedBy(commit) || commit.Changes.Any(change => change.Object is Node or Cluster))
        )
        {
            Mark(All);
        }
    }

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        var map = new VolumeMap(view);
        var plan = new MovePlan(map, now);
        var busy = view.Volumes.Where(volume => volume.Move is not null).SelectMany(MoveSteps.TurnsOf).ToHashSet();
        foreach (var group in VolumeGroup.All(map))
        {
            var isMisplaced = plan.IsMisplaced(group);
            List<ServiceVolume> changed = [];
            if (group.IsMoving || !isMisplaced)
            {
                changed.AddRange(group.Volumes.Select(volume => Revise(volume, group, plan, isMisplaced, now)).OfType<ServiceVolume>());
            }
            else if (
                plan.IsInReach(group)
                && HasPaused(group, now)
                && !busy.Overlaps(group.Volumes.SelectMany(MoveSteps.TurnsOf))
                && plan.TargetOf(group) is { } target
            )
            {
                changed = MoveSteps.Begin(group, target.Id, VolumeMoveCause.Placement);
                plan.Reserve(group.Users, target.Id);
                busy.UnionWith(changed.SelectMany(MoveSteps.TurnsOf));
            }

            if (batch.HasRoom(changed.Count))
            {
                changed.ForEach(volume => batch.Transaction.Update(volume));
            }

            if (isMisplaced || group.Volumes.Any(volume => volume.Failure is not null))
            {
                MarkWithin(All, Recheck);
            }
        }
    }

    /// <summary>Returns the record without a move or a failure that no longer applies, or <c>null</c> if it stays.</summary>
    private static ServiceVolume? Revise(ServiceVolume volume, VolumeGroup group, MovePlan plan, bool isMisplaced, DateTimeOffset now) =>
        volume switch
        {
            { Move: { Cause: VolumeMoveCause.Placement, IsStopping: false } } when !isMisplaced => volume with { Move = null },
            { Move: { IsStopping: false, Cause: not VolumeMoveCause.Replacement } move } when !plan.StillSuits(group, move.TargetNodeId) =>
                MoveSteps.Fail(volume, "that node no longer suits its tasks", now),
            { Move: null, Failure: { } failure } when !isMisplaced && now - failure.At >= FailureLifetime => volume with { Failure = null },
            _ => null,
        };

    private static bool HasPaused(VolumeGroup group, DateTimeOffset now) =>
        group.Volumes.All(volume =>
            volume.Failure is not { } failure || now - failure.At >= FirstPause * (1 << (failure.TargetNodeIds.Length - 1))
        );
}
