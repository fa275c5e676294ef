using System.Collections.Immutable;
using Swarm.Manager.History;
using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>Reads the sites of the HTTP proxy from the store.</summary>
public static class SiteCatalog
{
    private static readonly TableIndex<Service> Sites = TableIndex<Service>.Where(IsSite);

    internal static ClusterProxy SettingsOf(StoreView view) => view.Cluster?.Proxy ?? new ClusterProxy();

    internal static IEnumerable<Service> ServicesOf(StoreView view) => view.Services.In(Sites);

    /// <summary>Returns all sites, oldest first.</summary>
    internal static IEnumerable<Site> SitesOf(StoreView view) =>
        view
            .Services.In(Sites)
            .OrderBy(service => service.Meta.CreatedAt)
            .Select(service =>
                SiteLabels.Find(service.Spec) is { } site
                    ? site with
                    {
                        ServiceId = service.Id,
                        Guard = GuardOf(view, service, site),
                    }
                    : null
            )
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

    /// <summary>Returns whether visitors enter the cluster through its nodes' proxies or floating addresses.</summary>
    public static bool HasFront(StoreView view) => !SettingsOf(view).FloatingAddresses.IsEmpty || SitesOf(view).Any();

    /// <summary>Returns the host names that need a certificate.</summary>
    internal static IEnumerable<string> SecureHostsOf(StoreView view) =>
        SitesOf(view).SelectMany(site => site.AllAddresses).Where(address => !address.IsPlain).Select(address => address.Host).Distinct();

    internal static ProxyConfiguration ConfigurationOf(StoreView view)
    {
        ImmutableArray<Site> sites =
        [
            .. SitesOf(view).Select(site => site with { UnavailablePage = view.Configs.FindByName(site.UnavailableConfig)?.Data ?? [] }),
            .. VacantAddresses.ClosedSite(view),
        ];
        var settings = SettingsOf(view);
        if (!HasFront(view))
        {
            return ProxyConfiguration.Empty;
        }

        ImmutableArray<string> drained = [.. view.Nodes.Where(IsDrained).Select(node => node.Id).Order(StringComparer.Ordinal)];
        var withoutSites = new ProxyConfiguration
        {
            FloatingAddresses = settings.FloatingAddresses,
            DrainedNodes = drained,
            NeedsDrainedNodes = !drained.IsEmpty && !view.Nodes.Any(TakesVisitors),
        };
        return sites.IsEmpty
            ? withoutSites
            : withoutSites with
            {
                HttpPort = settings.HttpPort,
                HttpsPort = settings.HttpsPort,
                Sites = sites,
                LongestGrace = view.Services.In(Sites).Max(site => site.Spec.Task.Container.StopGracePeriod) ?? TimeSpan.Zero,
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
            Node => FrontOf(change.Old as Node) != FrontOf(change.New as Node),
            Secret => IsCertificate(change.Old) || IsCertificate(change.New),
            Service => IsSite(change.Old) || IsSite(change.New),
            _ => false,
        };

    private static SiteGuard? GuardOf(StoreView view, Service service, Site site) =>
        AccessRules.HasUsersNamedNone(view, service.Spec) ? (site.Guard ?? new()) with { UsersSecret = AccessLabels.None } : site.Guard;

    private static bool IsDrained(Node? node) => node?.Spec.Availability == NodeAvailability.Drain;

    /// <summary>A suspect node counts, because all nodes are suspect for a moment after an election.</summary>
    private static bool TakesVisitors(Node? node) =>
        node is { Status.State: NodeState.Ready or NodeState.Suspect }
        && !IsDrained(node)
        && !node.Status.Conditions.Any(condition =>
            condition is { Topic: Condition.ListenerTopic, Subject: Condition.HttpProxy or Condition.HttpsProxy }
        );

    private static (bool, bool) FrontOf(Node? node) => (IsDrained(node), TakesVisitors(node));

    private static bool IsSite(IStoreObject? record) =>
        record is Service { PendingDelete: false } service && service.Spec.Annotations.Labels.ContainsKey(SiteLabels.Name);

    private static bool IsCertificate(IStoreObject? record) => record is Secret secret && SiteCertificate.IsLabelled(secret);
}
