using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Manager.Features.Volumes;

/// <summary>Tells the author of a spec where its volumes do not behave as it may suggest.</summary>
internal static class VolumeWarnings
{
    /// <param name="before">The spec that is being replaced, if any.</param>
    public static string? Of(ServiceSpec spec, ServiceSpec? before)
    {
        var (claims, former) = (ClaimsOf(spec), before is null ? [] : ClaimsOf(before));
        var startedFirst = before?.Update?.Order == UpdateOrder.StartFirst && former.Count > 0;
        if (claims is [var claim, ..] && spec.Update?.Order == UpdateOrder.StartFirst && !startedFirst)
        {
            return $"updates stop the old task first, because two tasks must not use volume {claim.Name} at once";
        }

        var left = former.ExceptBy(claims.Select(one => one.Name), one => one.Name);
        if (left.FirstOrDefault(old => claims.Exists(one => one.Mount.Target == old.Mount.Target)) is { } replaced)
        {
            return $"{replaced.Mount.Target} gets another volume, without the data of {replaced.Name}. A rollback returns to it";
        }

        return null;
    }

    private static List<NamedVolume> ClaimsOf(ServiceSpec spec) =>
        [.. VolumeMap.ClaimsOf(spec, VolumeMap.Prototype(new Service { Spec = spec }, 1))];
}
