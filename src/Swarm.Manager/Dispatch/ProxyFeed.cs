using Swarm.Manager.Sites;
using Swarm.Model;
using Swarm.Security;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>Keeps the HTTP proxy's configuration for all sessions of a term. One loop updates it; any thread may read it.</summary>
internal sealed class ProxyFeed
{
    /// <summary>The names of each certificate, by secret ID. Reading a thousand certificates for each change would take a second.</summary>
    private Dictionary<string, IReadOnlyList<string>> _names = [];
    private volatile ProxyConfiguration _current;

    internal ProxyFeed(StoreView view) => _current = WithoutUnusedKeys(SiteCatalog.ConfigurationOf(view));

    /// <summary>The configuration. It keeps its instance while nothing changes.</summary>
    internal ProxyConfiguration Current => _current;

    internal bool IsAffectedBy(StoreCommit commit) =>
        commit.Changes.Any(change =>
            SiteCatalog.IsAffectedBy(change)
            || (change.Object is Config config && _current.Sites.Any(site => site.UnavailableConfig == config.Annotations.Name))
        );

    /// <returns>Whether the configuration has changed.</returns>
    internal bool Update(StoreView now)
    {
        var next = WithoutUnusedKeys(SiteCatalog.ConfigurationOf(now));
        if (Codec.AreEqual(next, _current))
        {
            return false;
        }

        _current = next;
        return true;
    }

    /// <summary>Every node gets the configuration, so it has only the certificates that a site presents.</summary>
    private ProxyConfiguration WithoutUnusedKeys(ProxyConfiguration all)
    {
        _names = all.Certificates.ToDictionary(
            secret => secret.Id,
            secret => _names.GetValueOrDefault(secret.Id) ?? SiteCertificate.TryRead(secret, out _)?.Hosts ?? []
        );
        var hosts = all
            .Sites.SelectMany(site => site.AllAddresses)
            .Where(address => !address.IsPlain)
            .Select(address => address.Host)
            .ToHashSet();
        var wildcards = hosts.Select(SiteAddress.WildcardOf).ToHashSet();
        var used = all.Certificates.RemoveAll(secret => !_names[secret.Id].Any(IsPresented));
        return used.Length == all.Certificates.Length ? all : all with { Certificates = used };

        bool IsPresented(string name) =>
            hosts.Contains(name) || wildcards.Contains(name) || hosts.Contains(SiteAddress.WildcardOf(name) ?? "");
    }
}
