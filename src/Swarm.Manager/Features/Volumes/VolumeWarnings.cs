using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Manager.Volumes;

/// <summary>Tells the author of a spec where its volumes do not behave as it may suggest.</summary>
public static class VolumeWarnings
{
    /// <param name="before">The spec that is being replaced, if any.</param>
    public static string? Of(ServiceSpec spec, ServiceSpec? before)
    {
        var (claims, former) = (ClaimsOf(spec), before is null ? [] : ClaimsOf(before));
        if (
            claims is [var claim, ..]
            && spec.Update?.Order == UpdateOrder.StartFirst
            && (former.Count == 0 || before!.Update?.Order != UpdateOrder.StartFirst)
        )
        {
            return $"updates stop the old task first, because two tasks must not use volume {claim.Name} at once. "
                + $"The label {VolumeLabel.Name}=disposable allows start-first";
        }

        var left = former.ExceptBy(claims.Select(one => one.Name), one => one.Name);
        if (left.FirstOrDefault(old => claims.Exists(one => one.Mount.Target == old.Mount.Target)) is { } replaced)
        {
            return $"{replaced.Mount.Target} gets another volume, without the data of {replaced.Name}. A rollback returns to it";
        }

        if (before?.Replicas == 1 && spec.Replicas > 1 && former.Find(one => !one.IsPerSlot && !one.Mount.ReadOnly) is { } shared)
        {
            return $"the replicas share the name of volume {shared.Name}, so each node has its own copy, which does not move. "
                + "A name with {{.Task.Slot}} gives each replica its own volume";
        }

        return null;
    }

    private static List<NamedVolume> ClaimsOf(ServiceSpec spec) =>
        [.. VolumeMap.ClaimsOf(spec, VolumeMap.Prototype(new Service { Spec = spec }, 1))];
}
