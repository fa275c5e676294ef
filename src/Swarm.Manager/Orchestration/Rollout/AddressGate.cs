using Swarm.Manager.Allocation;
using Swarm.Manager.Slots;
using Swarm.Model;

namespace Swarm.Manager.Rollout;

/// <summary>Keeps an update from stopping a running task whose replacement would get no address.</summary>
internal static class AddressGate
{
    /// <summary>Changes of other services free addresses, and do not wake this one.</summary>
    private static readonly TimeSpan Recheck = TimeSpan.FromSeconds(1);

    /// <summary>Returns why the running tasks of these slots cannot be replaced now, or <c>null</c> if they can.</summary>
    internal static string? Reason(ServicePass pass, IEnumerable<Slot> stale)
    {
        var needed = AddressUse.NetworksOf(pass.Service.Spec, NetworkNeeds.IngressOf(pass.View)?.Id).ToList();
        var running = stale.Select(slot => slot.Live[^1]).FirstOrDefault(task => task.Status.State == TaskState.Running);
        if (needed.Count == 0 || running is null)
        {
            return null;
        }

        // The replacement gets the address of the stopped task, unless others are waiting for one.
        var all = AddressUse.Of(pass.View);
        foreach (var use in needed.Select(all.GetValueOrDefault).OfType<AddressUse>())
        {
            var added = running.Networks.Any(attachment => attachment.NetworkId == use.Network.Id) ? 0 : 1;
            if (use.Demand + added > use.Capacity)
            {
                pass.WakeIn(Recheck);
                return $"waiting for a free address: network {use.Name} has none left";
            }
        }

        return null;
    }
}
