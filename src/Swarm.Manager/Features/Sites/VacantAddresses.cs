using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>
/// Finds the private addresses whose service is gone, and whose visitors would now reach a site without that protection. Both may well
/// run the same program, so the proxy keeps them closed.
/// </summary>
internal static class VacantAddresses
{
    /// <summary>No visitor has this address.</summary>
    private static readonly SiteGuard Nobody = new() { Allowed = ["0.0.0.0/32"] };

    internal static List<SiteAddress> Of(StoreView view)
    {
        var remembered = (view.Cluster?.GuardedEntrances ?? []).Where(entrance => entrance.IsSite).ToList();
        var byHost = (remembered.Count > 0 ? SiteCatalog.SitesOf(view) : [])
            .SelectMany(site => site.AllAddresses, (site, address) => (site.ServiceId, Address: address))
            .ToLookup(route => route.Address.Host);
        return [.. remembered.Select(Vacated).OfType<SiteAddress>().Distinct()];

        SiteAddress? Vacated(Entrance entrance)
        {
            // As in the proxy, the longest prefix wins, and a host's own sites come before those of a wildcard.
            var (serviceId, heir) = ((string[])[entrance.Place, SiteAddress.WildcardOf(entrance.Place) ?? ""])
                .SelectMany(host => byHost[host].OrderByDescending(route => route.Address.Prefix.Length))
                .FirstOrDefault(route => $"{entrance.Path}/".StartsWith($"{route.Address.Prefix}/", StringComparison.Ordinal));
            if (heir is null)
            {
                return null;
            }

            var address = heir with { Host = entrance.Place, Prefix = entrance.Path };
            var isAsGuarded = AccessLabels.Guarding(view.Services.Find(serviceId)!.Spec).Contains(entrance.Label);
            return address == heir || isAsGuarded ? null : address;
        }
    }

    /// <summary>Returns a site without tasks that refuses everybody at those addresses, if there are any.</summary>
    internal static Site[] ClosedSite(StoreView view) =>
        Of(view) is [_, ..] vacant
            ?
            [
                new()
                {
                    ServiceId = "vacant",
                    ServiceName = "vacant",
                    Addresses = [.. vacant],
                    Guard = Nobody,
                },
            ]
            : [];
}
