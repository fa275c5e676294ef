using System.Collections.Immutable;
using Swarm.Manager.Rollout;
using Swarm.Model;
using Swarm.Security;
using Swarm.Store;

namespace Swarm.Manager.Sites;

/// <summary>Reads the sites of the HTTP proxy from the store.</summary>
internal static class SiteCatalog
{
    private static readonly TableIndex<Service> Sites = TableIndex<Service>.Where(IsSite);

    internal static ClusterProxy SettingsOf(StoreView view) => view.Cluster?.Proxy ?? new ClusterProxy();

    /// <summary>Returns all sites, oldest first.</summary>
    internal static IEnumerable<Site> SitesOf(StoreView view) =>
        view
            .Services.In(Sites)
            .OrderBy(service => service.Meta.CreatedAt)
            .Select(service => SiteLabels.Find(service.Spec) is { } site ? site with { ServiceId = service.Id } : null)
            .OfType<Site>();

    /// <summary>Returns how a task is reached, which its own revision says. Returns <c>null</c> if its service is no site.</summary>
    internal static TaskRoute? RouteTo(StoreView view, SwarmTask task)
    {
        if (view.Services.Find(task.ServiceId) is not { } service || SiteLabels.Find(service.Spec) is not { } current)
        {
            return null;
        }

        if (task.Revision == service.History.Current)
        {
            return current.Route();
        }

        // Older managers changed these labels without a revision, so the task's own copy comes last.
        var own = RevisionArchive.SpecOf(service, task.Revision) ?? new() { Annotations = new() { Labels = task.ServiceLabels } };
        return (SiteLabels.Find(own) ?? current).Route();
    }

    /// <summary>Returns the host names that need a certificate.</summary>
    internal static IEnumerable<string> SecureHostsOf(StoreView view) =>
        SitesOf(view).SelectMany(site => site.AllAddresses).Where(address => !address.IsPlain).Select(address => address.Host).Distinct();

    internal static ProxyConfiguration ConfigurationOf(StoreView view)
    {
        ImmutableArray<Site> sites =
        [
            .. SitesOf(view).Select(site => site with { UnavailablePage = view.Configs.FindByName(site.UnavailableConfig)?.Data ?? [] }),
        ];
        var settings = SettingsOf(view);
        var withoutSites = settings.FloatingAddresses.IsEmpty
            ? ProxyConfiguration.Empty
            : new ProxyConfiguration { FloatingAddresses = settings.FloatingAddresses };
        return sites.IsEmpty
            ? withoutSites
            : withoutSites with
            {
                HttpPort = settings.HttpPort,
                HttpsPort = settings.HttpsPort,
                Sites = sites,
                AcmeDirectory = settings.AcmeDirectory,
                TrustedProxies = settings.TrustedProxies,
                Certificates = [.. view.Secrets.Where(SiteCertificate.IsLabelled)],
                Challenges = settings
                    .Orders.Where(order => order.KeyAuthorization.Length > 0)
                    .ToImmutableSortedDictionary(order => order.Host, order => order.KeyAuthorization, StringComparer.Ordinal),
            };
    }

    /// <summary>Returns whether a change may concern the sites, their certificates or the settings. Does not look at configs.</summary>
    internal static bool IsAffectedBy(StoreChange change) =>
        change.Object switch
        {
            Cluster => true,
            Secret => IsCertificate(change.Old) || IsCertificate(change.New),
            Service => IsSite(change.Old) || IsSite(change.New),
            _ => false,
        };

    private static bool IsSite(IStoreObject? record) =>
        record is Service { PendingDelete: false } service && service.Spec.Annotations.Labels.ContainsKey(SiteLabels.Name);

    private static bool IsCertificate(IStoreObject? record) => record is Secret secret && SiteCertificate.IsLabelled(secret);
}
