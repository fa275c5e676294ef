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

    public string MarkOf(string digest) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(_key.Value, Encoding.UTF8.GetBytes(digest)).AsSpan(0, MarkSize));
}
