using Swarm.Model;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Decides from one view where the standby copies of a group belong, and what is wrong with them.</summary>
internal sealed class StandbyPlan(VolumeMap map, DateTimeOffset now)
{
    internal const string Topic = "standby";

    private readonly MovePlan _moves = new(map, now);

    /// <summary>Returns whether all data of a group is known and in reach on one node. In any doubt, a standby is left as it is.</summary>
    internal bool IsSound(VolumeGroup group) =>
        group.NodeIds.Count() == 1
        && group.Volumes.All(volume => map.View.PhaseOf(volume) == VolumePhase.Ready && volume.Identity is not null);

    /// <summary>Returns the records of a sound group whose standby begins, ends or changes its node.</summary>
    internal List<ServiceVolume> Changes(VolumeGroup group, StandbySettings? settings)
    {
        if (settings is null)
        {
            return [.. group.Volumes.Where(volume => volume.Standby is not null).Select(MoveSteps.EndStandby)];
        }

        if (NodeFor(group, settings) is not { } nodeId)
        {
            return [];
        }

        return [.. group.Volumes.Where(volume => volume.Standby?.NodeId != nodeId).Select(Begin)];

        ServiceVolume Begin(ServiceVolume volume) =>
            MoveSteps.EndStandby(volume) with
            {
                Standby = new VolumeStandby
                {
                    NodeId = nodeId,
                    CopyId = MoveSteps.NewId(volume),
                    Since = now,
                },
            };
    }

    internal Condition? ProblemOf(ServiceVolume volume, StandbySettings settings)
    {
        // The volume's own condition offers the standby.
        if (VolumeGroup.Of(map, volume).Volumes.Any(one => one.Identity is null || VolumeTexts.TroubleOf(map, one) is not null))
        {
            return null;
        }

        if (volume.Standby is not { } standby)
        {
            return Condition.Warning(
                Topic,
                volume.Id,
                $"volume {volume.Name} has no standby copy",
                "it needs a second node that is ready and active"
            );
        }

        var copy = $"the standby of volume {volume.Name} on node {map.NameOfNode(standby.NodeId)}";
        var cause = standby.Error.Length > 0 ? $": {standby.Error}" : "";
        var remedy =
            standby.Error.Length > 0
                ? "remove the cause; the leader keeps trying"
                : "wait for the refresh or move that is running, or lengthen swarm.volume.standby";
        return (standby, IsLate(standby, settings)) switch
        {
            ({ TakenAt: { } taken }, true) => Condition.Failure(
                Topic,
                volume.Id,
                $"{copy} is late, and from {map.View.TimeOfDay(taken):u}{cause}",
                remedy
            ),
            ({ Error.Length: > 0 }, true) => Condition.Failure(Topic, volume.Id, $"{copy} is not whole yet{cause}", remedy),
            (_, true) => Condition.Warning(Topic, volume.Id, $"{copy} is not whole yet{cause}", remedy),
            ({ Error.Length: > 0 }, _) => Condition.Warning(Topic, volume.Id, $"{copy} has a problem{cause}", remedy),
            _ => null,
        };
    }

    private bool IsLate(VolumeStandby standby, StandbySettings settings) => now - (standby.TakenAt ?? standby.Since) > settings.MaxAge;

    /// <summary>A node on which the tasks cannot run is better than none. A silent one keeps its standby until that is late.</summary>
    private string? NodeFor(VolumeGroup group, StandbySettings settings)
    {
        var present = group.Volumes.Select(volume => volume.Standby).OfType<VolumeStandby>().FirstOrDefault();
        if (
            present is not null
            && !IsLate(present, settings)
            && _moves.StillSuits(group, present.NodeId)
            && !group.NodeIds.Contains(present.NodeId)
        )
        {
            return present.NodeId;
        }

        return map
            .View.Nodes.Where(node => VolumeMap.TakesVolumes(node) && !group.NodeIds.Contains(node.Id))
            .OrderBy(node => _moves.RefusalOf(group, node.Id) is not null)
            .ThenBy(node => node.Id != present?.NodeId)
            .ThenBy(node => !group.Volumes.Any(volume => Pulls.BaseOn(volume, node.Id) is not null))
            .ThenBy(node => map.View.Volumes.Count(volume => volume.NodeId == node.Id || volume.Standby?.NodeId == node.Id))
            .FirstOrDefault()
            ?.Id;
    }
}
