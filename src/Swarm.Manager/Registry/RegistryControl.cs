using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Security.Keys;
using Swarm.Store;

namespace Swarm.Manager.Registry;

/// <summary>Implements the requests of an administrator that change the registry's settings and accounts.</summary>
public sealed partial class RegistryControl(IObjectStore store, TimeProvider time)
{
    /// <summary>The users are a part of the cluster's record, which must fit into one transaction.</summary>
    private const int MaxBytes = 512 << 10;

    private const int MaxReplicas = 7,
        MaxNames = 32,
        MaxUsers = 1000,
        MaxGrants = 100;

    private const int MinPassword = 8;

    /// <summary>Enables the registry, or changes its settings. Accounts and content are unchanged.</summary>
    /// <param name="settings">The new settings. Its users and key are ignored.</param>
    /// <exception cref="ControlException">400: a setting is invalid.</exception>
    public Task EnableAsync(ClusterRegistry settings, CancellationToken cancellation)
    {
        Check(settings.Port is > 0 and <= ushort.MaxValue, $"invalid port {settings.Port}");
        Check(settings.Replicas is > 0 and <= MaxReplicas, $"invalid number of replicas {settings.Replicas}: use 1 to {MaxReplicas}");
        Check(settings is { KeptTags: >= 0, Quota: >= 0, MirrorSize: >= 0 }, "the limits must not be negative");
        Check(settings.Names.Length <= MaxNames && settings.Mirrors.Length <= MaxNames, $"more than {MaxNames} names or mirrors");
        foreach (var name in settings.Names)
        {
            Check(Uri.CheckHostName(name) is not UriHostNameType.Unknown, $"\"{name}\" is neither a host name nor an IP address");
        }

        foreach (var mirror in settings.Mirrors)
        {
            Check(mirror);
        }

        return ChangeAsync(
            registry =>
                registry with
                {
                    IsEnabled = true,
                    Port = settings.Port,
                    Replicas = settings.Replicas,
                    Names = settings.Names,
                    Mirrors = settings.Mirrors,
                    KeptTags = settings.KeptTags,
                    Quota = settings.Quota,
                    MirrorSize = settings.MirrorSize,
                    TokenKey = registry.IsEnabled ? registry.TokenKey : SigningKey.New(),
                },
            cancellation
        );
    }

    /// <summary>Stops serving the registry, which ends all tokens. Accounts and content are kept.</summary>
    public Task DisableAsync(CancellationToken cancellation) => ChangeAsync(registry => registry with { IsEnabled = false }, cancellation);

    /// <summary>Creates a user, or changes the password of an existing one.</summary>
    /// <param name="lifetime">How long the password is valid, or <c>null</c> for no limit.</param>
    /// <exception cref="ControlException">400: the name or the password is invalid.</exception>
    public Task SetUserAsync(string name, string password, TimeSpan? lifetime, CancellationToken cancellation)
    {
        Check(UserName().IsMatch(name), $"invalid user name \"{name}\": use up to 64 of a-z, 0-9, \".\", \"_\" and \"-\"");
        Check(name != ClusterRegistry.Anonymous, $"\"{name}\" stands for clients that do not log in and has no password");
        Check(password.Length >= MinPassword, $"the password must have at least {MinPassword} characters");
        Check(lifetime is not { Ticks: <= 0 }, "the password must be valid for some time");
        var hash = PasswordHash.Create(password);
        DateTimeOffset? expires = lifetime is { } valid ? time.GetUtcNow() + valid : null;
        return ChangeAsync(registry => With(registry, Find(registry, name) with { PasswordHash = hash, Expires = expires }), cancellation);
    }

    /// <exception cref="ControlException">404: there is no such user.</exception>
    public Task RemoveUserAsync(string name, CancellationToken cancellation) =>
        ChangeAsync(registry => registry with { Users = registry.Users.Remove(Existing(registry, name)) }, cancellation);

    /// <summary>Allows a user to access repositories. Replaces an earlier grant for the same repositories.</summary>
    /// <param name="repositories">A repository, a prefix such as team/*, or *.</param>
    /// <exception cref="ControlException">400: the pattern is invalid. 404: there is no such user.</exception>
    public Task GrantAsync(string user, string repositories, RegistryAccess access, CancellationToken cancellation)
    {
        Check(RepositoryName.IsPattern(repositories), $"invalid repository \"{repositories}\": use a name, a prefix such as team/*, or *");
        return ChangeAsync(
            registry =>
            {
                var account = user == ClusterRegistry.Anonymous ? Find(registry, user) : Existing(registry, user);
                var others = account.Grants.RemoveAll(grant => grant.Repositories == repositories);
                Check(others.Length < MaxGrants, $"user {user} already has {MaxGrants} grants: use prefixes such as team/*");
                return With(
                    registry,
                    account with
                    {
                        Grants = others.Add(new RegistryGrant { Repositories = repositories, Access = access }),
                    }
                );
            },
            cancellation
        );
    }

    /// <exception cref="ControlException">404: there is no such grant.</exception>
    public Task RevokeAsync(string user, string repositories, CancellationToken cancellation) =>
        ChangeAsync(
            registry =>
            {
                var account = Existing(registry, user);
                var grants = account.Grants.RemoveAll(grant => grant.Repositories == repositories);
                return grants.Length < account.Grants.Length
                    ? With(registry, account with { Grants = grants })
                    : throw ControlException.NotFound($"user {user} has no grant for \"{repositories}\"");
            },
            cancellation
        );

    private Task ChangeAsync(Func<ClusterRegistry, ClusterRegistry> change, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var cluster = view.Cluster ?? throw new NoLeaderException();
                var changed = cluster with { Registry = change(cluster.Registry ?? new ClusterRegistry()) };
                return (new StoreTransaction().Update(changed), changed);
            },
            nameTaken: null,
            cancellation
        );

    private static ClusterRegistry With(ClusterRegistry registry, RegistryUser user)
    {
        var others = registry.Users.RemoveAll(one => one.Name == user.Name);
        Check(others.Length < MaxUsers, $"the registry already has {MaxUsers} users");
        var changed = registry with { Users = [.. others.Add(user).OrderBy(one => one.Name, StringComparer.Ordinal)] };
        Check(
            Codec.Serialize(changed).Length <= Math.Max(MaxBytes, Codec.Serialize(registry).Length),
            $"the registry's users and grants would exceed {MaxBytes >> 10} KiB: grant prefixes, such as team/*"
        );
        return changed;
    }

    private static RegistryUser Find(ClusterRegistry registry, string name) =>
        registry.Users.FirstOrDefault(user => user.Name == name) ?? new RegistryUser { Name = name };

    private static RegistryUser Existing(ClusterRegistry registry, string name) =>
        registry.Users.FirstOrDefault(user => user.Name == name) ?? throw ControlException.NotFound($"registry user {name} not found");

    private static void Check(RegistryMirror mirror)
    {
        Check(
            RepositoryName.IsValid(mirror.Name) && !mirror.Name.Contains('/', StringComparison.Ordinal),
            $"invalid name \"{mirror.Name}\" of a mirror: use a host name, or NAME=HOST:PORT"
        );
        Check(
            Uri.TryCreate($"https://{mirror.Host}/", UriKind.Absolute, out var address) && address.AbsolutePath == "/",
            $"invalid registry \"{mirror.Host}\": use HOST[:PORT]"
        );
    }

    private static void Check(bool isValid, string problem)
    {
        if (!isValid)
        {
            throw new ControlException(400, problem);
        }
    }

    [GeneratedRegex(@"^[a-z0-9][a-z0-9._-]{0,63}\z", RegexOptions.NonBacktracking)]
    private static partial Regex UserName();
}
