using System.Globalization;
using System.Security.Cryptography.X509Certificates;

namespace Swarm.Security.Certificates;

/// <summary>
/// Encodes the store index at which the decision to issue a certificate was made as one of its DNS names. It orders a
/// certificate and the record of the same node without relying on clocks: a manager certificate older than the node's
/// demotion is void.
/// </summary>
public static class StoreIndexName
{
    private const string Suffix = ".index.swarm";

    internal static string Write(long index) => index.ToString(CultureInfo.InvariantCulture) + Suffix;

    /// <summary>
    /// Reads the store index of a certificate. Returns 0 for certificates issued before the store had any entries, or
    /// by an older version.
    /// </summary>
    public static long Read(X509Certificate2 certificate)
    {
        var names = certificate
            .Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(extension => extension.EnumerateDnsNames());
        foreach (var name in names)
        {
            if (
                name.EndsWith(Suffix, StringComparison.Ordinal)
                && long.TryParse(
                    name.AsSpan(0, name.Length - Suffix.Length),
                    NumberStyles.None,
                    CultureInfo.InvariantCulture,
                    out var index
                )
            )
            {
                return index;
            }
        }

        return 0;
    }
}
