using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.Ranking;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Decides from one view whether groups of volumes must move, and where they can go.</summary>
internal sealed class MovePlan(VolumeMap map, DateTimeOffset now)
{
    private Dictionary<string, NodeInfo>? _nodes;

    /// <summary>The nodes with their tasks, and with those that moves will bring.</summary>
    private Dictionary<string, NodeInfo> Nodes
    {
        get
        {
            if (_nodes is null)
            {
                _nodes = map.View.Nodes.ToDictionary(node => node.Id, node => NodeInfo.Of(map.View, node));
                foreach (var volume in map.View.Volumes.Where(volume => volume.Move is not null))
                {
                    Reserve(map.UsersOf(volume), volume.Move!.TargetNodeId);
                }
            }

            return _nodes;
        }
    }

    /// <summary>Returns whether the group's tasks cannot stay with their data where it is.</summary>
    internal bool IsMisplaced(VolumeGroup group) =>
        group.NodeIds.ToList() switch
        {
            [] => false,
            [var id] => map.View.Nodes.Find(id) is { } node && group.Users.Any(user => !map.MayStay(user, node)),
            _ => true,
        };

    internal bool IsInReach(VolumeGroup group) => group.Volumes.All(volume => VolumeTexts.TroubleOf(map, volume) is null);

    /// <summary>
    /// Returns the best node for a group: one that has a sound disk, has not failed as its target, is preferred, has some of its data,
    /// no rival copy, and its standby.
    /// </summary>
    internal Node? TargetOf(VolumeGroup group, string? preferredHost = null)
    {
        var failed = group.Volumes.SelectMany(volume => volume.Failure?.TargetNodeIds ?? []).ToList();
        var best = Nodes
            .Values.Where(node => RefusalOf(group, node.Id) is null)
            .GroupBy(node =>
                (
                    Loops.NodeHealth.IsSick(node.Node),
                    failed.LastIndexOf(node.Id),
                    node.Node.Description.Hostname != preferredHost,
                    -SizeOn(node.Id),
                    group.Volumes.Any(volume => Displaces(volume, node.Id)),
                    !HasStandby(node.Id)
                )
            )
            .MinBy(equals => equals.Key);
        if (best is null || group.Users is not [var user, ..])
        {
            return best?.First().Node;
        }

        var spread = new Spread(user, NodeBranches.Of([.. best], user.Spec.Placement.SpreadOver), FilterPipeline.OfPlacement(user), now);
        return map.View.Nodes.Find(spread.BestId ?? "");

        long SizeOn(string id) =>
            group.Volumes.Where(volume => volume.NodeId == id && volume.Doubt == VolumeDoubt.None).Sum(volume => volume.Size + 1);

        bool HasStandby(string id) => group.Volumes.Any(volume => volume.Standby?.NodeId == id);

        bool Displaces(ServiceVolume volume, string id) =>
            map.MountersOf(volume.Name, id).Any() || volume.Others.Any(other => other.NodeId == id && other.SetAsideAt is null);
    }

    /// <summary>Returns why a node cannot take the group, or <c>null</c> if it can.</summary>
    internal string? RefusalOf(VolumeGroup group, string nodeId)
    {
        var node = Nodes[nodeId];
        if (!VolumeMap.TakesVolumes(node.Node))
        {
            return "it is not ready and active";
        }

        if (group.Volumes.FirstOrDefault(volume => map.HasNamesake(volume, nodeId)) is { } taken)
        {
            return $"other services have a volume called {taken.Name} there";
        }

        // The tasks are added one by one to a copy of the node, so that they must fit together.
        var trial = node.Without(IsOfGroup, hold => IsOfGroup(hold.Task));
        trial.Node = node.Node with { Status = node.Node.Status with { State = NodeState.Ready } };
        foreach (var user in group.Users.Select(AsAssigned))
        {
            var filters = new FilterPipeline(TaskNeeds.Of(map.View, user).WithoutLostData());
            if (!filters.Accepts(trial))
            {
                return $"service {user.ServiceName} would have {filters.Explain([trial])}";
            }

            trial.Set(user);
        }

        return null;

        bool IsOfGroup(SwarmTask task) => group.Users.Any(user => (task.ServiceId, task.Slot) == (user.ServiceId, user.Slot));
    }

    /// <summary>Counts tasks on the node that they will move to.</summary>
    internal void Reserve(IEnumerable<SwarmTask> users, string nodeId)
    {
        foreach (var user in users)
        {
            Nodes.GetValueOrDefault(nodeId)?.Set(AsAssigned(user));
        }
    }

    /// <summary>Returns whether a move may continue to its target. A target that is silent for a moment does not end it.</summary>
    internal bool StillSuits(VolumeGroup group, string targetId) =>
        map.View.Nodes.Find(targetId) is { Spec.Availability: NodeAvailability.Active } node
        && group.Users.All(user => map.MayStay(user, node));

    private SwarmTask AsAssigned(SwarmTask user) =>
        user with
        {
            Id = $"{user.ServiceId}.{user.Slot}",
            Status = new()
            {
                State = TaskState.Assigned,
                HostPorts = Allocation.HostPorts.Of(map.View.Services.Find(user.ServiceId)!.Spec),
            },
        };
}
