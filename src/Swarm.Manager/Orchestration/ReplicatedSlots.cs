using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Orchestration.Slots;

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
            foreach (var slot in InRemovalOrder(pass, occupied).Take(occupied.Count - (int)wanted).TakeWhile(_ => !pass.Batch.Overflowed))
            {
                pass.Remove(slot);
                occupied.Remove(slot);
            }
        }

        pass.Kept.AddRange(occupied);
        Fill(pass, occupied, wanted);
    }

    /// <summary>Slots with data of their own go by number alone.</summary>
    private static IEnumerable<Slot> InRemovalOrder(ServicePass pass, List<Slot> occupied)
    {
        if (pass.Service.Spec.Replicas == 0 || HasDataPerSlot(pass))
        {
            return occupied.OrderByDescending(slot => slot.Key);
        }

        return SurplusSlots.InRemovalOrder(pass, occupied);
    }

    private static void Fill(ServicePass pass, List<Slot> occupied, ulong wanted)
    {
        var missing = wanted - Math.Min(wanted, (ulong)occupied.Count);
        if (missing == 0)
        {
            return;
        }

        // A slot that an update revives keeps its number. Its failed tasks would otherwise stay, and look like a missing replica.
        var numbers = pass.KeepingSlots.Concat(pass.Slots.Keys.Select(slot => slot.Number)).Concat(Enumerable.InfiniteSequence(1UL, 1UL));
        if (HasDataPerSlot(pass))
        {
            var withData = pass
                .Volumes.UsedBy(pass.Service)
                .SelectMany(volume => volume.Users)
                .Where(user => user.ServiceName == pass.Service.UniqueName);
            numbers = withData.Select(user => user.Slot).Order().Concat(numbers);
        }

        // Applications make names and volumes from the number, so a slot whose last task is still stopping is waited for.
        var busy = pass.Tasks.Where(task => !pass.IsStopped(task)).Select(task => task.Slot);
        var free = numbers.Except(occupied.Select(slot => slot.Key.Number)).Take(int.CreateSaturating(missing)).Except(busy);
        var model = SlotRevision.OfNew(pass);
        foreach (var number in free.TakeWhile(_ => pass.Batch.HasRoom(1)))
        {
            pass.Add(new SlotKey(number, ""), model);
        }
    }

    private static bool HasDataPerSlot(ServicePass pass) =>
        pass.Volumes.ClaimsOf(VolumeMap.Prototype(pass.Service, 1)).Any(claim => claim.IsPerSlot);
}
