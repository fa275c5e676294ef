using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>Checks that sites have their addresses to themselves, and the proxy its ports.</summary>
internal static class SiteConflicts
{
    /// <exception cref="ControlException">400: the spec conflicts with another service or with the proxy.</exception>
    internal static void Check(StoreView view, ServiceSpec spec, string? exceptService)
    {
        var settings = SiteCatalog.SettingsOf(view);
        var site = SiteLabels.Find(spec);
        if (ProxyPortOf(spec, settings) is { } port && (site is not null || Others().Any()))
        {
            throw ControlException.Invalid(
                $"port '{port}' is in use by the HTTP proxy, because a service has the label {SiteLabels.Name}: "
                    + "publish another port, or move the proxy with `swarm proxy update`"
            );
        }

        if (site is null)
        {
            return;
        }

        EnsurePortsFree(view, settings, exceptService);
        if (spec.Task.Networks.Concat(spec.Networks).FirstOrDefault(network => network.Target is "host" or "none") is { } local)
        {
            throw ControlException.Invalid($"label {SiteLabels.Name}: the proxy cannot reach tasks on the network {local.Target}");
        }

        if (site.UnavailableConfig.Length > 0 && view.Configs.FindByName(site.UnavailableConfig) is null)
        {
            throw ControlException.Invalid($"label {SiteLabels.Unavailable}: config not found: {site.UnavailableConfig}");
        }

        var wanted = site.AllAddresses.Select(address => address.Host + address.Prefix).ToHashSet(StringComparer.Ordinal);
        foreach (var other in Others())
        {
            if (other.AllAddresses.FirstOrDefault(address => wanted.Contains(address.Host + address.Prefix)) is { } taken)
            {
                throw ControlException.Invalid($"address '{taken.Host}{taken.Prefix}' is already in use by service '{other.ServiceName}'");
            }
        }

        IEnumerable<Site> Others() => SiteCatalog.SitesOf(view).Where(one => one.ServiceId != exceptService);
    }

    /// <exception cref="ControlException">400: a service publishes one of the proxy's ports.</exception>
    internal static void EnsurePortsFree(StoreView view, ClusterProxy settings, string? exceptService)
    {
        foreach (
            var service in view.PublishersOf(settings.HttpPort, settings.HttpsPort)
                .Where(one => one.Id != exceptService && !one.PendingDelete)
        )
        {
            if (ProxyPortOf(service.Spec, settings) is { } port)
            {
                throw ControlException.Invalid(
                    $"the HTTP proxy needs port '{port}', which service '{service.Spec.Annotations.Name}' publishes: "
                        + "choose other ports with `swarm proxy update`"
                );
            }
        }
    }

    private static int? ProxyPortOf(ServiceSpec spec, ClusterProxy settings) =>
        spec
            .Endpoint?.Ports.FirstOrDefault(port =>
                port.Protocol == PortProtocol.Tcp && (port.PublishedPort == settings.HttpPort || port.PublishedPort == settings.HttpsPort)
            )
            ?.PublishedPort;
}
