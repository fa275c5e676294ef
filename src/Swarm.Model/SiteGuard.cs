using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using MessagePack;

namespace Swarm.Model;

/// <summary>Who may visit a private site.</summary>
[MessagePackObject]
public sealed record SiteGuard : VersionedRecord
{
    /// <summary>The networks of the visitors, in CIDR notation. Empty for all.</summary>
    [Key(0)]
    public ImmutableArray<string> Allowed { get; init; } = [];

    /// <summary>Name of the secret with the users, or empty if the site asks for no password.</summary>
    [Key(1)]
    public string UsersSecret { get; init; } = "";

    /// <summary>The id of that secret, whose content never changes.</summary>
    [Key(2)]
    public string UsersId { get; init; } = "";

    /// <summary>Empty if the secret is missing or invalid, which closes the site.</summary>
    [Key(3)]
    public ImmutableArray<SiteUser> Users { get; init; } = [];

    /// <summary>The site's service. Only leaders of release 1.4 set it, see <see cref="Site.Revealed"/>.</summary>
    [Key(4)]
    public string ServiceId { get; init; } = "";
}

[MessagePackObject]
public sealed record SiteUser : VersionedRecord
{
    /// <summary>
    /// The minimum of RFC 7677. More would delay each new leader, which hashes all passwords, and would not protect them from a node,
    /// which sees each one at its visitor's login.
    /// </summary>
    private const int Iterations = 4096;

    [Key(0)]
    public string Name { get; init; } = "";

    [Key(1)]
    public byte[] Hash { get; init; } = [];

    /// <summary>The secret's random id is the salt, so every leader computes the same hash.</summary>
    public static byte[] HashOf(string secretId, string name, ReadOnlySpan<byte> password) =>
        Rfc2898DeriveBytes.Pbkdf2(
            password,
            Encoding.UTF8.GetBytes($"{secretId}:{name}"),
            Iterations,
            HashAlgorithmName.SHA256,
            SHA256.HashSizeInBytes
        );
}
