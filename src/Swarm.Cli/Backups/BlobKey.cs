using System.Security.Cryptography;
using System.Text;

namespace Swarm.Cli.Backups;

/// <summary>
/// The key of a cluster's blobs in backups. A set can have thousands, so the passphrase is stretched once for all. The names of the
/// files depend on the key: they reveal no digest, and a set with a new passphrase shares no file with earlier ones.
/// </summary>
internal sealed class BlobKey(string passphrase, string cluster)
{
    private const int KeySize = 32,
        MarkSize = 16;

    private readonly Lazy<byte[]> _key = new(() =>
        Rfc2898DeriveBytes.Pbkdf2(
            passphrase,
            Encoding.UTF8.GetBytes($"swarm-blobs/{cluster}"),
            BackupCipher.DefaultIterations,
            HashAlgorithmName.SHA256,
            KeySize
        )
    );

    public string Passphrase => Convert.ToHexStringLower(_key.Value);

    /// <summary>Each format has its own mark, or an older client would add files to its sets that it cannot read.</summary>
    public string MarkOf(string digest) => Hash($"2/{digest}");

    /// <summary>Finds a blob's latest file in any format.</summary>
    /// <param name="stored">The files of a location by their marks.</param>
    public BackupName? Find(ILookup<string?, BackupName> stored, string digest) =>
        stored[Hash(digest)].Concat(stored[MarkOf(digest)]).MaxBy(name => name.Time);

    private string Hash(string text) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(_key.Value, Encoding.UTF8.GetBytes(text)).AsSpan(0, MarkSize));
}
