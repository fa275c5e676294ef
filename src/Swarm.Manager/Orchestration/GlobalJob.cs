using Swarm.Manager.Orchestration.Slots;

namespace Swarm.Manager.Orchestration;

/// <summary>
/// Runs one task to completion on every node that matches the service's constraints and platforms, including nodes that
/// join later.
/// </summary>
internal static class GlobalJob
{
    internal static void Apply(ServicePass pass)
    {
        var isEligible = EligibleNodes.Of(pass.Service.Spec.Task);
        var progress = JobSlots.Sort(pass);
        foreach (var slot in progress.Active)
        {
            if (pass.View.Nodes.Find(slot.Key.NodeId) is { } node && isEligible(node))
            {
                pass.Kept.Add(slot);
            }
            else
            {
                GlobalSlots.Vacate(pass, slot);
            }
        }

        if (JobSlots.HasLeftovers(pass))
        {
            return;
        }

        var taken = progress.Active.Select(slot => slot.Key).Concat(progress.Complete).Concat(progress.Failed).ToHashSet();
        foreach (var node in pass.View.Nodes)
        {
            var key = new SlotKey(0, node.Id);
            if (!taken.Contains(key) && isEligible(node) && GlobalSlots.MayStart(pass, node))
            {
                JobSlots.Start(pass, key);
            }
        }
    }
}
