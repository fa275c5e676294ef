using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Manager.Scheduling.Ranking;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Orchestration;

/// <summary>Chooses the slots that a service gives up when it is scaled down.</summary>
internal static class SurplusSlots
{
    /// <summary>Orders slots for removal: by what they are worth, then from the most crowded node, then from the highest number.</summary>
    internal static IEnumerable<Slot> InRemovalOrder(ServicePass pass, IReadOnlyList<Slot> slots)
    {
        var placed = slots.Select(slot => (Slot: slot, Task: PlacedTaskOf(pass, slot))).OrderBy(one => one.Slot.Key).ToList();
        var (sample, countsLoad) = (VolumeMap.Prototype(pass.Service, 0), AreAlike(pass.Service.Spec.Task.Container));
        var nodes = placed.Select(one => one.Task).OfType<SwarmTask>().GroupBy(task => task.NodeId).ToDictionary(own => own.Key, NodeWith);
        var layout = new Layout(
            countsLoad ? sample : sample with { Spec = sample.Spec with { Reservations = null } },
            [.. nodes.Values],
            pass.Now
        );
        foreach (var equals in placed.GroupBy(one => WorthOf(pass, one.Slot)).OrderBy(equals => equals.Key))
        {
            foreach (var (slot, _) in equals.Where(one => one.Task is null).Reverse())
            {
                yield return slot;
            }

            var byNode = equals
                .Where(one => one.Task is not null)
                .GroupBy(one => nodes[one.Task!.NodeId])
                .ToDictionary(same => same.Key, same => new Stack<(Slot Slot, SwarmTask? Task)>(same));
            while (
                byNode.Keys.Where(node => byNode[node].Count > 0).MaxBy(node => (layout.CrowdingOf(node), byNode[node].Peek().Slot.Key))
                    is { } fullest
            )
            {
                var (slot, task) = byNode[fullest].Pop();
                layout.Remove(fullest, task!);
                yield return slot;
            }
        }

        NodeInfo NodeWith(IGrouping<string, SwarmTask> own)
        {
            var others = countsLoad ? pass.View.TasksOnNode(own.Key) : [];
            return NodeInfo.Of(pass.View.Nodes.Find(own.Key)!, others.Where(task => task.ServiceId != pass.Service.Id).Concat(own));
        }
    }

    /// <summary>
    /// The slot on the node with the service's data stays, and so do waiting canaries and the last proven task. Others on drained nodes go
    /// early.
    /// </summary>
    private static (bool, bool, bool, (bool, RevisionState?), bool, bool) WorthOf(ServicePass pass, Slot slot) =>
        (
            slot.Live.Any(task => IsWithData(pass.Volumes, task)),
            pass.KeepingSlots.Contains(slot.Key.Number),
            Canary.Stays(pass, slot),
            pass.RankOf(slot),
            slot.Live.Any(pass.IsLastProven),
            slot.Live.FirstOrDefault(pass.Serves) is { } serving && !NodeHealth.IsDrained(pass.View.Nodes.Find(serving.NodeId)!)
        );

    private static SwarmTask? PlacedTaskOf(ServicePass pass, Slot slot) =>
        slot.Live.FirstOrDefault(pass.Serves) ?? slot.Live.FirstOrDefault(task => !NodeHealth.IsStopped(pass.View, task));

    /// <summary>Replicas that write files or know their number differ, so the load must not decide which ones stay.</summary>
    private static bool AreAlike(ContainerSpec container) =>
        !container.Mounts.Any(mount => mount is { Source.Length: > 0, ReadOnly: false })
        && !container
            .Env.Append(container.Hostname)
            .Concat(container.Mounts.Select(mount => mount.Source))
            .Any(text => text.Contains(".Task.Slot", StringComparison.Ordinal));

    private static bool IsWithData(VolumeMap map, SwarmTask task) =>
        map.ClaimsOf(task).SelectMany(claim => map.Named(claim.Name)).Any(volume => volume.NodeId == task.NodeId);
}
