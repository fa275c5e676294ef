using Swarm.Manager.Allocation;
using Swarm.Manager.Loops;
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
        if (pass.Kept.Exists(slot => slot.Holder is { SlotHadNode: true } holder && pass.IsUnplaceable(holder)))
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
        var isOneFull = needed.Exists(use => use.Demand >= use.Capacity);
        return isOneFull && needed.TrueForAll(use => use.Demand <= use.Capacity || Inherits(pass, successor, use.Network.Id));
    }

    /// <summary>Returns whether the holder's address goes to the successor, however many others wait for one.</summary>
    private static bool Inherits(ServicePass pass, SwarmTask successor, string networkId)
    {
        var holder = NodeHealth.AwaitedPredecessorOf(pass.View, successor);
        var hasAddress = holder is not null && holder.Networks.Any(attachment => attachment.NetworkId == networkId);

        // A service gets its own address before any of its tasks.
        var service = pass.Service;
        var lacksVirtualIp = AddressUse.HasVirtualIps(service) && service.Endpoint.VirtualIps.All(ip => ip.NetworkId != networkId);
        return hasAddress && successor.SlotHadNode && !lacksVirtualIp;
    }
}
