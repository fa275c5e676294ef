using Swarm.Manager.Allocation;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;

namespace Swarm.Manager.Orchestration.Rollout;

/// <summary>Lets a stop-first handover continue on a full network, where a successor cannot be prepared before the holder stops.</summary>
internal static class AddressGate
{
    /// <summary>Changes of other services free addresses, and do not wake this one.</summary>
    private static readonly TimeSpan Recheck = TimeSpan.FromSeconds(1);

    /// <summary>Returns whether the successor waits for an address, and gets one if its predecessor stops.</summary>
    internal static bool NeedsAddressOfHolder(ServicePass pass, SwarmTask successor)
    {
        if (successor.Status is not { State: TaskState.New, Obstacle: TaskObstacle.Allocation })
        {
            return false;
        }

        // An earlier successor that has found no node shows what would become of this one.
        if (pass.Kept.Exists(slot => slot.Holder is { } holder && pass.IsUnplaceable(holder)))
        {
            return false;
        }

        pass.ExpireAt(pass.Now + Recheck);
        var all = AddressUse.Of(pass.View);
        var needed = AddressUse
            .NetworksOf(pass.Service.Spec, NetworkNeeds.IngressOf(pass.View)?.Id)
            .Select(all.GetValueOrDefault)
            .OfType<AddressUse>()
            .ToList();
        return needed.Exists(use => use.Demand == use.Capacity) && needed.TrueForAll(use => use.Demand <= use.Capacity);
    }
}
