using System.Security.Cryptography;

namespace Swarm.Compose.Deployment;

/// <summary>
/// Detects changes of secrets, whose content the engine does not return. The mark is a salted, slow digest (PBKDF2, RFC
/// 8018), so that users who may list secrets cannot guess a short one from its label. The versions of one secret share their salt, so
/// that one digest serves to compare a content with all of them.
/// </summary>
internal sealed class ContentMark(byte[] content)
{
    /// <summary>Takes about 0.1 s, which is acceptable because a stack has few secrets.</summary>
    private const int Iterations = 200_000;

    private const int SaltBytes = 16,
        DigestBytes = 32;

    private readonly Dictionary<string, byte[]> _bySalt = [];

    /// <param name="earlier">The mark of another version of the secret, if there is one.</param>
    public string After(string? earlier)
    {
        var salt = PartsOf(earlier)?.Salt ?? RandomNumberGenerator.GetHexString(SaltBytes * 2, lowercase: true);
        return $"{salt}.{Convert.ToHexStringLower(DigestWith(salt))}";
    }

    /// <summary>Returns whether the mark belongs to the content. A malformed mark never matches.</summary>
    public bool Matches(string? mark) =>
        PartsOf(mark) is var (salt, digest) && CryptographicOperations.FixedTimeEquals(DigestWith(salt), Convert.FromHexString(digest));

    private static (string Salt, string Digest)? PartsOf(string? mark) =>
        mark?.Split('.') is [{ Length: SaltBytes * 2 } salt, { Length: DigestBytes * 2 } digest]
        && (salt + digest).All(char.IsAsciiHexDigit)
            ? (salt, digest)
            : null;

    private byte[] DigestWith(string salt)
    {
        if (!_bySalt.TryGetValue(salt, out var digest))
        {
            digest = Rfc2898DeriveBytes.Pbkdf2(content, Convert.FromHexString(salt), Iterations, HashAlgorithmName.SHA256, DigestBytes);
            _bySalt[salt] = digest;
        }

        return digest;
    }
}
