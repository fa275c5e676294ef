using Swarm.Model;

namespace Swarm.Manager.History;

/// <summary>
/// Keeps the port of an earlier release. Such labels come and go with the site, as settings do, but the port with which a service
/// becomes a site is only that of the releases that never had their own.
/// </summary>
internal static class EarlierSites
{
    /// <summary>Returns what a revision must remember when its spec is changed.</summary>
    internal static FormerSite? After(Revision revision, ServiceSpec before, ServiceSpec after) =>
        IsSite(after) ? null : SiteOf(revision, before);

    /// <summary>Like <see cref="SpecParts.Carry"/>, for the spec of one of the service's revisions.</summary>
    internal static ServiceSpec Carry(Service service, ServiceSpec before, ServiceSpec after, WayBack onto)
    {
        var carried = SpecParts.Carry(before, after, onto.Spec);
        var isEarlier = onto.Revision != service.History.Current;
        if (!isEarlier || !IsSite(carried) || SiteOf(service.History.Find(onto.Revision), onto.Spec) is not { } own)
        {
            return carried;
        }

        var labels = carried.Annotations.Labels.RemoveRange(SpecParts.Labels[PartOf.Release]).AddRange(own.Labels);
        return carried with { Annotations = carried.Annotations with { Labels = labels } };
    }

    private static FormerSite? SiteOf(Revision? revision, ServiceSpec spec)
    {
        if (!IsSite(spec))
        {
            return revision?.FormerSite;
        }

        var labels = spec.Annotations.Labels;
        return new() { Labels = labels.RemoveRange(labels.Keys.Except(SpecParts.Labels[PartOf.Release])) };
    }

    private static bool IsSite(ServiceSpec spec) => spec.Annotations.Labels.ContainsKey(SiteLabels.Name);
}
