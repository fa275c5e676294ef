using Swarm.Manager.Loops;
using Swarm.Manager.Rollout;
using Swarm.Manager.Slots;
using Swarm.Manager.Volumes;
using Swarm.Model;

namespace Swarm.Manager.Orchestration;

/// <summary>Keeps as many slots as the service has replicas.</summary>
internal static class ReplicatedSlots
{
    internal static void Apply(ServicePass pass)
    {
        var wanted = pass.Service.Spec.Replicas;
        var occupied = pass.Slots.Values.Where(slot => slot.Live.Count > 0 || SlotRules.IsExhausted(pass, slot)).ToList();
        if ((ulong)occupied.Count > wanted)
        {
            foreach (var slot in InRemovalOrder(pass, occupied).Take(occupied.Count - (int)wanted))
            {
                pass.Remove(slot);
                occupied.Remove(slot);
            }
        }

        pass.Kept.AddRange(occupied);
        Fill(pass, occupied, wanted);
    }

    /// <summary>
    /// Orders slots for removal: by their rank, then those on drained nodes, then those on the nodes with the most tasks of the service,
    /// then the newest. The slot on the node with the service's data stays, and so do waiting canaries. Slots with data of their own go by
    /// number alone.
    /// </summary>
    private static IEnumerable<Slot> InRemovalOrder(ServicePass pass, List<Slot> occupied)
    {
        if (HasDataPerSlot(pass))
        {
            return occupied.OrderByDescending(slot => slot.Key);
        }

        var onNode = new Dictionary<string, int>(StringComparer.Ordinal);
        return occupied
            .Select(slot =>
            {
                var node = slot.Live.FirstOrDefault(pass.Serves)?.NodeId;
                // The third task on a node has position 3, so it is removed before the second task of another node.
                var position = node is null ? 0 : onNode[node] = onNode.GetValueOrDefault(node) + 1;
                return (Slot: slot, Stays: pass.View.Nodes.Find(node ?? "") is { } home && !NodeHealth.IsDrained(home), Position: position);
            })
            .OrderBy(one => one.Slot.Live.Any(task => IsWithData(pass.Volumes, task)))
            .ThenBy(one => pass.KeepingSlots.Contains(one.Slot.Key.Number))
            .ThenBy(one => Canary.Stays(pass, one.Slot))
            .ThenBy(one => pass.RankOf(one.Slot))
            .ThenBy(one => one.Stays)
            .ThenByDescending(one => one.Position)
            .ThenByDescending(one => one.Slot.Key)
            .Select(one => one.Slot);
    }

    private static void Fill(ServicePass pass, List<Slot> occupied, ulong wanted)
    {
        var missing = wanted - Math.Min(wanted, (ulong)occupied.Count);
        if (missing == 0)
        {
            return;
        }

        var numbers = pass.KeepingSlots.Concat(Enumerable.InfiniteSequence(1UL, 1UL));
        if (HasDataPerSlot(pass))
        {
            var withData = pass
                .Volumes.UsedBy(pass.Service)
                .SelectMany(volume => volume.Users)
                .Where(user => user.ServiceName == pass.Service.UniqueName);
            numbers = withData.Select(user => user.Slot).Order().Concat(numbers);
        }

        // Applications make names and volumes from the number, so a slot whose last task is still stopping is waited for.
        var busy = pass.View.TasksOfService(pass.Service.Id).Where(task => !pass.IsStopped(task)).Select(task => task.Slot);
        var free = numbers.Except(occupied.Select(slot => slot.Key.Number)).Take(int.CreateSaturating(missing)).Except(busy);
        var model = SlotRevision.OfNew(pass);
        foreach (var number in free.TakeWhile(_ => pass.Batch.HasRoom(1)))
        {
            pass.Add(new SlotKey(number, ""), model);
        }
    }

    private static bool IsWithData(VolumeMap map, SwarmTask task) =>
        map.ClaimsOf(task).SelectMany(claim => map.Named(claim.Name)).Any(volume => volume.NodeId == task.NodeId);

    private static bool HasDataPerSlot(ServicePass pass) =>
        pass.Volumes.ClaimsOf(VolumeMap.Prototype(pass.Service, 1)).Any(claim => claim.IsPerSlot);
}
