using System.Security.Cryptography;
using System.Text;
using Swarm.Model;

namespace Swarm.Security.Keys;

/// <summary>
/// Derives the keys that sign the tokens of the registry and the web page. Older backups contain the stored keys, and clusters that were
/// restored from them share these. No backup contains the key of the root CA, so a token also depends on that.
/// </summary>
public static class SigningKey
{
    private const int Size = 32;

    /// <summary>Returns a new key to store.</summary>
    public static byte[] New() => RandomNumberGenerator.GetBytes(Size);

    /// <summary>The result changes when a rotation of the root begins and when it ends.</summary>
    public static byte[] Of(Cluster cluster, byte[] stored) =>
        HMACSHA256.HashData(stored, Encoding.UTF8.GetBytes($"{cluster.Id}\n{cluster.RootCa.Key}\n{cluster.RootCa.Rotation?.Key}"));
}
