using System.Globalization;
using System.Security.Cryptography;

namespace Swarm.Manager.Registry;

/// <summary>Salted hashes of passwords: pbkdf2-sha512$ITERATIONS$SALT$HASH, with salt and hash as Base64.</summary>
internal static class PasswordHash
{
    /// <summary>OWASP's recommendation for PBKDF2 with SHA-512.</summary>
    private const int Iterations = 210_000;

    private const int SaltBytes = 16,
        HashBytes = 32;

    private const string Scheme = "pbkdf2-sha512";

    /// <summary>A hash that no password matches. Verifying it takes as long as for a real one.</summary>
    public static string None { get; } = Write(Iterations, new byte[SaltBytes], new byte[HashBytes]);

    public static string Create(string password)
    {
        var salt = RandomNumberGenerator.GetBytes(SaltBytes);
        return Write(Iterations, salt, Derive(password, salt, Iterations));
    }

    public static bool Matches(string hash, string password) =>
        hash.Split('$') is [Scheme, var iterations, var salt, var expected]
        && CryptographicOperations.FixedTimeEquals(
            Derive(password, Convert.FromBase64String(salt), int.Parse(iterations, CultureInfo.InvariantCulture)),
            Convert.FromBase64String(expected)
        );

    private static byte[] Derive(string password, byte[] salt, int iterations) =>
        Rfc2898DeriveBytes.Pbkdf2(password, salt, iterations, HashAlgorithmName.SHA512, HashBytes);

    private static string Write(int iterations, byte[] salt, byte[] hash) =>
        string.Create(CultureInfo.InvariantCulture, $"{Scheme}${iterations}${Convert.ToBase64String(salt)}${Convert.ToBase64String(hash)}");
}
