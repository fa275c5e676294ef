using System.Collections.Immutable;
using Swarm.Manager.Features.Sites;
using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>Keeps the HTTP proxy's configuration for all sessions of a term. One loop updates it; any thread may read it.</summary>
internal sealed class ProxyFeed
{
    /// <summary>The names of each certificate, by secret ID. Reading a thousand certificates for each change would take a second.</summary>
    private Dictionary<string, IReadOnlyList<string>> _names = [];

    /// <summary>The users of private sites, by secret ID. Each hash takes a millisecond.</summary>
    private Dictionary<string, ImmutableArray<SiteUser>> _users = [];
    private volatile ProxyConfiguration _current;

    internal ProxyFeed(StoreView view) => _current = ConfigurationOf(view);

    /// <summary>The configuration. It keeps its instance while nothing changes.</summary>
    internal ProxyConfiguration Current => _current;

    internal bool IsAffectedBy(StoreCommit commit) =>
        commit.Changes.Any(change =>
            SiteCatalog.IsAffectedBy(change)
            || (change.Object is Config config && _current.Sites.Any(site => site.UnavailableConfig == config.Annotations.Name))
            || (change.Object is Secret secret && _current.Sites.Any(site => site.Guard?.UsersSecret == secret.Annotations.Name))
        );

    /// <returns>Whether the configuration has changed.</returns>
    internal bool Update(StoreView now)
    {
        var next = ConfigurationOf(now);
        if (Codec.AreEqual(next, _current))
        {
            return false;
        }

        _current = next;
        return true;
    }

    private ProxyConfiguration ConfigurationOf(StoreView view) => WithGuards(WithoutUnusedKeys(SiteCatalog.ConfigurationOf(view)), view);

    /// <summary>Adds the hashes of the passwords.</summary>
    private ProxyConfiguration WithGuards(ProxyConfiguration all, StoreView view)
    {
        _users = all
            .Sites.Select(SecretOf)
            .OfType<Secret>()
            .DistinctBy(secret => secret.Id)
            .ToDictionary(secret => secret.Id, secret => _users.TryGetValue(secret.Id, out var known) ? known : UsersFile.Hash(secret));
        return all.Sites.IsEmpty ? all : all with { Sites = [.. all.Sites.Select(WithUsers)] };

        Secret? SecretOf(Site site) => site.Guard is { UsersSecret: [_, ..] name } ? view.Secrets.FindByName(name) : null;

        Site WithUsers(Site site) =>
            SecretOf(site) is { Id: var id } ? site with { Guard = site.Guard! with { UsersId = id, Users = _users[id] } } : site;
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
