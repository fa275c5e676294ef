using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>A service with one of its addresses.</summary>
internal sealed record HostUser(Service Service, SiteAddress Address)
{
    internal string Stack => StackName.Of(Service.Spec.Annotations.Labels);

    /// <summary>Returns whether this service belongs to a stack, or names it in a label.</summary>
    internal bool Admits(string stack, string label)
    {
        var named = Service.Spec.Annotations.Labels.GetValueOrDefault(label, "").Split(',', StringSplitOptions.TrimEntries);
        return Stack == stack || named.Contains("*") || (stack.Length > 0 && named.Contains(stack));
    }
}

/// <summary>Tells which service each host belongs to: the one with the shortest prefix there, and of those the oldest.</summary>
internal sealed class HostOwners
{
    private readonly Dictionary<string, HostUser> _byHost;

    internal HostOwners(StoreView view) =>
        _byHost = SiteCatalog
            .SitesOf(view)
            .SelectMany(site => site.AllAddresses.Select(address => new HostUser(view.Services.Find(site.ServiceId)!, address)))
            .OrderBy(user => user.Address.Prefix.Length)
            .DistinctBy(user => user.Address.Host)
            .ToDictionary(user => user.Address.Host);

    /// <summary>Returns the owners from whom an address takes requests, or whose cookies it gets.</summary>
    internal IEnumerable<HostUser> AffectedBy(SiteAddress address)
    {
        if (Find(address.Host) is { } owner)
        {
            return [owner];
        }

        // A wildcard gets the paths that a host's own services leave.
        return Below(address.Host).Where(user => user.Address.Prefix.Length > 0);
    }

    /// <summary>Returns the owners of the hosts for which a certificate with this name is valid.</summary>
    internal IEnumerable<HostUser> CoveredBy(string name) => Below(name).Prepend(Find(name)).OfType<HostUser>();

    private HostUser? Find(string host) => _byHost.GetValueOrDefault(host) ?? _byHost.GetValueOrDefault(SiteAddress.WildcardOf(host) ?? "");

    private IEnumerable<HostUser> Below(string wildcard) =>
        _byHost.Values.Where(user => wildcard.StartsWith('*') && SiteAddress.WildcardOf(user.Address.Host) == wildcard);
}
