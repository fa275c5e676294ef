using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control.Requests;

/// <summary>Finds what is guarded in the cluster, for <see cref="Protection"/>.</summary>
internal static class ProtectionLookup
{
    private static readonly TableIndex<Service> Protected = TableIndex<Service>.Where(service =>
        !service.PendingDelete && AccessLabels.In(service.Spec).Any()
    );

    internal static IEnumerable<Service> ProtectedServices(this StoreView view) => view.Services.In(Protected);

    /// <summary>Only a site has neighbours, because no service can share a limited port.</summary>
    /// <param name="current">The service that gets the spec, or <c>null</c> if it is new.</param>
    internal static Protection ProtectionAround(this StoreView view, ServiceSpec spec, Service? current)
    {
        var isSite = spec.Annotations.Labels.ContainsKey(SiteLabels.Name);
        return view.ProtectionBy(isSite ? view.ProtectedServices().Where(other => other.Id != current?.Id) : []);
    }

    /// <summary>Returns the protection of these services' sites, and that which the cluster remembers.</summary>
    internal static Protection ProtectionBy(this StoreView view, IEnumerable<Service> services)
    {
        var sites = services.SelectMany(service => Entrance.GuardedIn(service.Spec)).Where(entrance => entrance.IsSite);
        return new(sites.Concat(view.Cluster?.GuardedEntrances ?? []));
    }

    /// <summary>Returns what a rollback would open, or <c>null</c>.</summary>
    internal static string? OpenedByRollback(this StoreView view, Service service, ServiceSpec target) =>
        view.ProtectionAround(target, service).RefusalOfRollback(target, service.Spec);
}
