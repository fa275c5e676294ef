using System.Security.Cryptography;

namespace Swarm.Compose.Deployment;

/// <summary>
/// Detects changes of secrets, whose content the engine does not return. The mark is a salted, slow digest (PBKDF2, RFC
/// 8018), so that users who may list secrets cannot guess a short one from its label.
/// </summary>
internal static class ContentMark
{
    /// <summary>Takes about 0.1 s, which is acceptable because a stack has few secrets.</summary>
    private const int Iterations = 200_000;

    private const int SaltBytes = 16,
        DigestBytes = 32;

    public static string Of(ReadOnlySpan<byte> content)
    {
        var salt = RandomNumberGenerator.GetBytes(SaltBytes);
        return $"{Convert.ToHexStringLower(salt)}.{Convert.ToHexStringLower(Digest(content, salt))}";
    }

    /// <summary>Returns whether the mark belongs to the content. A malformed mark never matches.</summary>
    public static bool Matches(string? mark, ReadOnlySpan<byte> content)
    {
        if (
            mark?.Split('.') is not [{ Length: SaltBytes * 2 } salt, { Length: DigestBytes * 2 } digest]
            || !(salt + digest).All(char.IsAsciiHexDigit)
        )
        {
            return false;
        }

        return CryptographicOperations.FixedTimeEquals(Digest(content, Convert.FromHexString(salt)), Convert.FromHexString(digest));
    }

    private static byte[] Digest(ReadOnlySpan<byte> content, byte[] salt) =>
        Rfc2898DeriveBytes.Pbkdf2(content, salt, Iterations, HashAlgorithmName.SHA256, DigestBytes);
}
