using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Loops;
using Swarm.Model;

namespace Swarm.Manager.Features.Volumes.Switching;

internal closed record SwitchVerdict
{
    /// <summary>The volumes need no switch, or not yet.</summary>
    internal sealed record Idle : SwitchVerdict;

    /// <summary>Their node is up, but no switch would follow its loss.</summary>
    internal sealed record Unarmed(string Reason, string Remedy) : SwitchVerdict;

    /// <summary>Their node is lost, and a person must decide.</summary>
    internal sealed record Refused(string Reason) : SwitchVerdict;

    internal sealed record Due : SwitchVerdict;
}

/// <summary>Decides from one view whether a group of volumes switches to its standby.</summary>
internal sealed class SwitchPlan(VolumeMap map, VolumeGroup group)
{
    private const string NoOtherNode = "no other node can run its tasks";

    private readonly List<ServiceVolume> _volumes = [.. group.Volumes.Where(volume => volume.HasData())];

    /// <summary>Returns what a switch that is due gives up.</summary>
    internal static VolumeLoss LossOf(ServiceVolume volume) =>
        new()
        {
            NodeId = volume.NodeId,
            CopyId = volume.Identity!.CopyId,
            From = volume.Standby!.TakenAt!.Value,
            Until = volume.Lease!.ExpiredAt!.Value,
        };

    internal SwitchVerdict Decide()
    {
        var isSettled = _volumes.TrueForAll(volume => map.View.PhaseOf(volume) is VolumePhase.Ready or VolumePhase.Away);
        if (SwitchSettings.Of(map, group) is not { } settings || !isSettled || group.NodeIds.ToList() is not [var nodeId])
        {
            return new SwitchVerdict.Idle();
        }

        var node = map.View.Nodes.Find(nodeId);
        return NodeHealth.IsLost(node) ? AfterLoss(settings, node) : BeforeLoss(settings, nodeId);
    }

    /// <summary>A missing standby has a condition of its own.</summary>
    private SwitchVerdict BeforeLoss(SwitchSettings settings, string nodeId)
    {
        if (LeaseRound.ObstacleIn(map.View) is { } older)
        {
            return new SwitchVerdict.Unarmed(older, "upgrade that node");
        }

        if (!HasStandby())
        {
            return new SwitchVerdict.Idle();
        }

        if (!HasOtherNode(nodeId))
        {
            return new SwitchVerdict.Unarmed(NoOtherNode, "check their constraints and reservations, or add a node");
        }

        if (map.View.Now - _volumes.Min(volume => volume.Standby!.TakenAt) + settings.Silence > settings.MaxAge)
        {
            return new SwitchVerdict.Unarmed("it would lose more than max-age allows", "raise max-age, or make the refreshes faster");
        }

        if (Unleased().FirstOrDefault(task => task.Status.State == TaskState.Running) is { } running)
        {
            return new SwitchVerdict.Unarmed(
                $"task {running.Name} does not run under a lease",
                $"if an earlier release has started it, restart it: swarm service update --force {running.ServiceName}"
            );
        }

        return new SwitchVerdict.Idle();
    }

    private SwitchVerdict AfterLoss(SwitchSettings settings, Node? node)
    {
        var isWanted = group.Users.Any(user => map.View.TasksOfService(user.ServiceId).Any(VolumeMap.IsActive));
        var mayBeBooting = node is { Status.IsAwaited: true } && map.View.Now - NodeHealth.DownSince(node) < NodeHealth.Patience;
        var hasLiveLease = _volumes.Exists(volume => map.View.LeaseOf(volume) is { ExpiredAt: null });
        if (!isWanted || mayBeBooting || hasLiveLease)
        {
            return new SwitchVerdict.Idle();
        }

        return RefusalOf(settings) is { } reason ? new SwitchVerdict.Refused(reason) : new SwitchVerdict.Due();
    }

    private string? RefusalOf(SwitchSettings settings)
    {
        if (!HasStandby())
        {
            return "it has no whole standby";
        }

        if (Unleased().FirstOrDefault() is { } task)
        {
            return $"task {task.Name} had no lease, and may still run";
        }

        if (_volumes.Exists(volume => map.View.LeaseOf(volume) is null))
        {
            return "its node had not confirmed a lease, so a task may still run there";
        }

        if (_volumes.Max(volume => LossOf(volume).Seconds) is var lost && lost > settings.MaxAge.TotalSeconds)
        {
            return $"its standby lacks up to {lost} seconds of writes, and max-age allows {settings.MaxAge.TotalSeconds}";
        }

        var standbyId = _volumes[0].Standby!.NodeId;
        if (VolumeTexts.AbsenceOf(map.View.Nodes.Find(standbyId)) is { } absence)
        {
            return $"node {map.NameOfNode(standbyId)} has its standby, and {absence}";
        }

        return HasOtherNode(_volumes[0].NodeId) ? null : NoOtherNode;
    }

    /// <summary>The data moves on from the standby's node if its tasks cannot run there.</summary>
    private bool HasOtherNode(string homeId)
    {
        var moves = new MovePlan(map, map.View.Now);
        return map.View.Nodes.Any(node => node.Id != homeId && moves.RefusalOf(group, node.Id) is null);
    }

    private bool HasStandby() => _volumes.TrueForAll(volume => volume is { Standby.TakenAt: not null, Identity: not null });

    private IEnumerable<SwarmTask> Unleased() => _volumes.SelectMany(map.UnleasedOf);
}
