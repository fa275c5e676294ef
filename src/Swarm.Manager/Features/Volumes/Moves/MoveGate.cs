using Swarm.Manager.Orchestration.Slots;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Tells the orchestrator to keep a task running while its data is copied, and when to stop it.</summary>
internal static class MoveGate
{
    /// <summary>A target can disappear by changes that do not wake the service.</summary>
    private static readonly TimeSpan Recheck = TimeSpan.FromSeconds(1);

    internal static bool Stops(ServiceFacts facts, SwarmTask task) =>
        task.Status.State >= TaskState.Assigned
        && (
            facts.Volumes.SwitchingOn(task.NodeId, task) is not null
            || WaitsInDoubt(facts, task)
            || MissesData(facts, task)
            || MissesHome(facts, task)
        );

    /// <summary>Returns whether the policy `failover` has given a silent task's volume to its successor on another node.</summary>
    internal static bool HasFailedOver(SwarmTask holder, SwarmTask? successor) =>
        successor is not null
        && successor.NodeId != holder.NodeId
        && successor.ExclusiveVolumes.Any(name => NamedVolume.IsMountedBy(holder, name));

    /// <summary>Returns why a task that should be replaced keeps running, or <c>null</c> if no move holds it.</summary>
    internal static (UpdateObstacle Reason, string Text)? Holds(ServiceFacts facts, SwarmTask task)
    {
        if (task.Status.State is not (TaskState.Starting or TaskState.Running) || facts.Volumes.Of(task) is not [var first, ..] volumes)
        {
            return null;
        }

        var group = VolumeGroup.Of(facts.Volumes, volumes);
        var plan = new MovePlan(facts.Volumes, facts.Now);
        if (
            first.NodeId != task.NodeId
            || !plan.IsInReach(group)
            || !plan.IsMisplaced(group)
            || (!group.IsMoving && plan.TargetOf(group) is null)
        )
        {
            return null;
        }

        facts.ExpireAt(facts.Now + Recheck);
        if (!group.IsMoving && volumes.FirstOrDefault(volume => volume.Failure is not null) is { } failed)
        {
            return (UpdateObstacle.FailedMove, $"waiting, because {VolumeTexts.Failed(facts.Volumes, failed, failed.Failure!)}");
        }

        return (UpdateObstacle.VolumeMove, $"waiting for volume {first.Name} to move");
    }

    /// <summary>A task that was placed without its volume goes back if that returns, or is written to, before it has started.</summary>
    private static bool MissesData(ServiceFacts facts, SwarmTask task) =>
        task.Status.State <= TaskState.Ready
        && facts
            .Volumes.Of(task)
            .Any(volume =>
                volume.NodeId != task.NodeId
                && volume.MayBeLeft()
                && facts.View.PhaseOf(volume) == VolumePhase.Ready
                && !facts.Volumes.IsUnwritten(volume)
            );

    /// <summary>A drained node may fall silent before it has stopped the task that writes to a file server.</summary>
    private static bool MissesHome(ServiceFacts facts, SwarmTask task) =>
        task is { Status.State: <= TaskState.Ready, DesiredState: TaskState.Ready }
        && BindHome.Of(facts.View, task) is { IsUsed: true } home
        && home.Node.Id != task.NodeId;

    /// <summary>A task that has not started goes back to the scheduler, which names the candidates. One that runs is kept.</summary>
    private static bool WaitsInDoubt(ServiceFacts facts, SwarmTask task) =>
        task.Status.State <= TaskState.Ready && facts.Volumes.Of(task).Any(volume => volume.Doubt != VolumeDoubt.None);
}
