using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Swarm.Security.Certificates;

namespace Swarm.Security.Tokens;

/// <summary>
/// The token that lets a machine join, in Docker's format: SWMTKN-1-(SHA-256 of the root certificate, 50 base-36
/// digits)-(128 random bits, 25 base-36 digits). The digest authenticates the cluster to the machine, and the secret
/// authenticates the machine to the cluster.
/// </summary>
public sealed class JoinToken
{
    /// <summary>Docker's error message for an invalid token.</summary>
    public const string InvalidText = "invalid join token";

    private const string Prefix = "SWMTKN-1-";
    private const string DigestPrefix = "sha256:";
    private const int DigestDigits = 50;
    private const int SecretDigits = 25;
    private const int SecretBytes = 16;

    private readonly string _text;

    private JoinToken(string text, string digest)
    {
        _text = text;
        RootDigest = digest;
    }

    /// <summary>SHA-256 of the cluster's root certificate, as sha256:hex.</summary>
    public string RootDigest { get; }

    /// <summary>Creates a token with a new random secret for a root.</summary>
    /// <param name="rootDigest">SHA-256 in the form of <see cref="RootCertificate.Digest"/>.</param>
    public static JoinToken Generate(string rootDigest)
    {
        if (
            !rootDigest.StartsWith(DigestPrefix, StringComparison.Ordinal)
            || rootDigest.Length != DigestPrefix.Length + (SHA256.HashSizeInBytes * 2)
        )
        {
            throw new ArgumentException("not a sha256 digest", nameof(rootDigest));
        }

        Span<byte> secret = stackalloc byte[SecretBytes];
        RandomNumberGenerator.Fill(secret);
        var digest = Convert.FromHexString(rootDigest.AsSpan(DigestPrefix.Length));
        return new JoinToken($"{Prefix}{Base36.Write(digest, DigestDigits)}-{Base36.Write(secret, SecretDigits)}", rootDigest);
    }

    /// <summary>
    /// Returns false and Docker's message in <paramref name="error"/> if the text is not a valid token.
    /// </summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out JoinToken? token, [NotNullWhen(false)] out string? error)
    {
        token = null;
        error = InvalidText;
        var parts = text.Split('-');
        if (
            !text.StartsWith(Prefix, StringComparison.Ordinal)
            || parts.Length != 4
            || parts[2].Length != DigestDigits
            || parts[3].Length != SecretDigits
        )
        {
            return false;
        }

        if (
            Base36.Read(parts[2]) is not { } digest
            || Base36.Read(parts[3]) is null
            || digest.GetByteCount(isUnsigned: true) > SHA256.HashSizeInBytes
        )
        {
            return false;
        }

        Span<byte> bytes = stackalloc byte[SHA256.HashSizeInBytes];
        bytes.Clear();
        digest.TryWriteBytes(bytes[^digest.GetByteCount(isUnsigned: true)..], out _, isUnsigned: true, isBigEndian: true);
        token = new JoinToken(text, DigestPrefix + Convert.ToHexStringLower(bytes));
        error = null;
        return true;
    }

    /// <summary>Compares tokens in constant time for texts of equal length.</summary>
    public static bool Matches(string expected, string given) =>
        expected.Length > 0 && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(expected), Encoding.UTF8.GetBytes(given));

    /// <summary>Returns the token as text, for the cluster record and the join command.</summary>
    public string Reveal() => _text;

    /// <summary>Omits the secret, so that the result can be logged.</summary>
    public override string ToString() => $"{Prefix}(root {RootDigest})";
}
