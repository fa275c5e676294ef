using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>Places tasks one by one, because each may be tied to a node, or take the room of an earlier task.</summary>
internal static class SingleTasks
{
    internal static void Place(Draft draft, Turn turn, IEnumerable<SwarmTask> due)
    {
        var predecessors = new Predecessors(draft.View, turn.Group.First);
        var choices = new NodeChoice(draft.View, turn.Group.First);
        foreach (var task in due.TakeWhile(_ => !draft.IsFull))
        {
            var outlook = new Outlook(draft, task, predecessors, turn.Admission.OnlyNodeOf(draft.View, task));
            switch (choices.Choose(outlook))
            {
                case Choice.Nowhere(var reason):
                    LetWait(draft, outlook, reason, NodeChoice.NodeToClaim(outlook, reason));
                    break;
                case Choice.Found found:
                    Assign(draft, turn, outlook, found);
                    break;
            }
        }
    }

    private static void Assign(Draft draft, Turn turn, Outlook outlook, Choice.Found found)
    {
        // A task without addresses gets only its room, and its volumes when it returns there.
        var hasAddresses = outlook.Task.Status.State == TaskState.Pending;
        var volumes = hasAddresses ? new VolumePlacement(outlook).RecordsOn(found.Node) : [];
        if (volumes.Exists(draft.Writes))
        {
            LetWait(draft, outlook, WaitReason.None, outlook.OnlyNode ?? found.Node);
            return;
        }

        // A task that does not return competes for other nodes in a later turn.
        var isTooEarly = turn.Kind == TurnKind.Return && found.Node != outlook.KeptNode;
        if (!isTooEarly && draft.TryToFit(1 + volumes.Count))
        {
            var withData = WithData(draft.View, outlook.Task, volumes, found.Node);
            draft.Assign(outlook.Task, found.Node.Assigned(withData, ReasonOf(outlook.Task, found), draft.TimeOfDay), volumes);
        }
    }

    /// <summary>A task that returns to the room which an earlier plan has found for it keeps the reason of that choice.</summary>
    private static PlacementReason ReasonOf(SwarmTask task, Choice.Found found) =>
        task.PlacementReason is { } earlier && task.KeptPlace?.NodeId == found.Node.Id ? earlier : found.Reason;

    /// <summary>Tells the task which data its node must have, so that it never starts on an empty copy by mistake.</summary>
    private static SwarmTask WithData(StoreView view, SwarmTask task, List<ServiceVolume> volumes, NodeInfo node)
    {
        var present = volumes.FindAll(volume => volume.NodeId == node.Id);
        var anonymous = new VolumeMap(view).ClaimsOf(task).Where(claim => claim.IsAnonymous);
        return task with
        {
            ExclusiveVolumes = [.. present.Select(volume => volume.Name)],
            VolumeCopyIds = [.. present.Select(volume => volume.Identity?.CopyId ?? "")],
            InheritedVolumes = KeptVolumes.Format(anonymous.Select(claim => (claim.Name, claim.Mount.Target))),
            ExpectedStorage = BindHome.ExpectedBy(view, task),
            NeedsItsFiles = view.Services.Find(task.ServiceId)?.UpdateStatus?.State is UpdateState.Updating or UpdateState.RollbackStarted,
        };
    }

    /// <param name="awaited">The node that the task will get, if that is known.</param>
    private static void LetWait(Draft draft, Outlook outlook, WaitReason reason, NodeInfo? awaited)
    {
        // Without an obstacle, a task that has no addresses would return to the allocator.
        var keepsReason = reason.Obstacle == TaskObstacle.None && outlook.Task.Status.State == TaskState.New;
        reason = keepsReason ? WaitReason.Of(outlook.Task) : reason;
        var wait = new Decision.Wait(outlook.Task, WithAdvice(outlook, reason), LosesPlace(outlook), WakeOn.SlotOrData);
        if (wait.ChangesTask && !draft.TryToFit(1))
        {
            return;
        }

        if (awaited is not null && NeedsClaim(outlook, awaited) && Claims.Of(draft.View, outlook.Task, awaited) is { } claim)
        {
            draft.Add(claim);
        }

        draft.Add(wait with { WakeOn = draft.WakeFor(wait.WakeOn) });
    }

    private static bool NeedsClaim(Outlook outlook, NodeInfo awaited)
    {
        var hasItsRoom = awaited == outlook.KeptNode && KeptPlaces.Covers(outlook.Task.KeptPlace!, outlook.Task);
        return KeptPlaces.NeedsRoom(outlook.Task) && !hasItsRoom;
    }

    /// <summary>A kept place blocks other services, so a task gives it up once it cannot return there.</summary>
    private static bool LosesPlace(Outlook outlook)
    {
        if (outlook.KeptNode is not { } kept)
        {
            return false;
        }

        var isTiedElsewhere = outlook.OnlyNode is { } only && only != kept;
        return isTiedElsewhere || !outlook.PlaceStillFits();
    }

    private static WaitReason WithAdvice(Outlook outlook, WaitReason reason)
    {
        var othersCanLeave = outlook.Draft.Snapshot.Nodes.All.Count > 1;
        if (!othersCanLeave || reason.Obstacle != TaskObstacle.NoNode || outlook.OnlyNode is not { } only)
        {
            return reason;
        }

        if (reason.IsTakenOver || !PossibleNodes.LacksRoom(outlook.Task, only) || IsBlockedByOwnReplicas(outlook, only))
        {
            return reason;
        }

        var advice = $"`swarm rebalance {outlook.Task.ServiceName}` moves other tasks off node {only.Node.Description.Hostname}";
        return WaitReason.NoNode($"{reason.Text}; {advice}");
    }

    /// <summary>If it is not data that ties the task, its service's other replicas have no other node either.</summary>
    private static bool IsBlockedByOwnReplicas(Outlook outlook, NodeInfo only)
    {
        var task = outlook.Task;
        var withOwnReplicas = only.Without(other => other.ServiceId != task.ServiceId, holds: _ => true);
        return PossibleNodes.OfData(outlook.View, task) is null && !FilterPipeline.OfRoom(task).Accepts(withOwnReplicas);
    }
}
