using System.Net;

namespace Swarm.Model;

/// <summary>Finds the ways into a service that its <see cref="AccessLabels"/> do not guard.</summary>
internal static class OpenEntrances
{
    /// <summary>Returns the open ports that lead to a private site.</summary>
    internal static IEnumerable<PortConfig> BypassesOf(ServiceSpec spec) =>
        SiteLabels.Find(spec) is { Guard: not null } site ? PortsOf(spec).Where(port => LeadsTo(site, port)) : [];

    /// <summary>Returns how a rollback would open a service although it keeps the labels, or <c>null</c> if it would not.</summary>
    internal static string? AddedBy(ServiceSpec target, ServiceSpec current)
    {
        var (site, earlier) = (SiteLabels.Find(current), SiteLabels.Find(target));
        var ports = earlier is null ? PortsOf(target) : BypassesOf(target);
        if (site is { Guard: not null } && ports.Except(PortsOf(current)).FirstOrDefault() is { } port)
        {
            return $"it publishes port {port.TargetPort}, which {string.Join(" and ", AccessLabels.In(current))} would not protect";
        }

        var becomesOpenSite = IsLimited(current) && site is null && earlier is { Guard: null };
        return becomesOpenSite ? $"it is a site, which {AccessLabels.PortAllow} would not protect" : null;
    }

    private static bool IsLimited(ServiceSpec spec) => spec.Annotations.Labels.ContainsKey(AccessLabels.PortAllow);

    private static IEnumerable<PortConfig> PortsOf(ServiceSpec spec) =>
        (spec.Endpoint?.Ports ?? []).Where(port => !IsLimited(spec) && !IsLoopback(spec, port));

    private static bool LeadsTo(Site site, PortConfig port) => port.Protocol == PortProtocol.Tcp && port.TargetPort == site.Port;

    internal static bool IsLoopback(ServiceSpec spec, PortConfig port) =>
        port.PublishMode == PublishMode.Host
        && ProjectLabels
            .AddressesOf(spec.Task.Container, port)
            .All(text => IPAddress.TryParse(text, out var one) && IPAddress.IsLoopback(one));
}
