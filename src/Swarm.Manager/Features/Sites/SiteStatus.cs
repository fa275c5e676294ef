using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>The state of one address of a site, for users.</summary>
/// <param name="Tasks">Number of tasks that get requests.</param>
public sealed record SiteStatus(SiteAddress Address, Site Site, int Tasks)
{
    public bool IsRedirect => Site.Redirects.Contains(Address);

    /// <summary>Issuer of the certificate, or empty if there is none.</summary>
    public string Issuer { get; init; } = "";

    public DateTimeOffset? Expires { get; init; }

    /// <summary>Why the certificate is missing or was not renewed. Empty if all is well.</summary>
    public string Problem { get; init; } = "";

    /// <summary>When the next certificate is requested, or <c>null</c> if none will be.</summary>
    public DateTimeOffset? NextRequest { get; init; }

    /// <summary>Returns the addresses of all sites, ordered by host and path.</summary>
    public static IReadOnlyList<SiteStatus> Of(StoreView view, DateTimeOffset now)
    {
        var plan = new CertificatePlan(view, now);
        return
        [
            .. SiteCatalog
                .SitesOf(view)
                .SelectMany(site => site.AllAddresses.Select(address => new SiteStatus(address, site, Serving(view, site))))
                .Select(status => status.Address.IsPlain ? status : status.WithCertificate(plan, now))
                .OrderBy(status => status.Address.Host + status.Address.Prefix, StringComparer.Ordinal),
        ];
    }

    private static int Serving(StoreView view, Site site) =>
        view.TasksOfService(site.ServiceId)
            .Count(task =>
                task is { Status.IsUp: true, DesiredState: <= TaskState.Running }
                && view.Nodes.Find(task.NodeId) is { Status.State: not NodeState.Down }
            );

    private SiteStatus WithCertificate(CertificatePlan plan, DateTimeOffset now)
    {
        var certificate = plan.PresentedFor(Address.Host);
        var refusal = plan.WhyNotRequested(Address.Host);
        return this with
        {
            Issuer = certificate?.Issuer ?? "",
            Expires = certificate?.NotAfter,
            NextRequest = refusal is null ? plan.DueAt(Address.Host) : null,
            Problem =
                refusal is null ? plan.OrderOf(Address.Host)?.Error ?? ""
                : certificate?.NotAfter > now ? ""
                : refusal,
        };
    }
}
