using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Swarm.Security.Keys;

namespace Swarm.Security.Certificates;

/// <summary>
/// The file with the node's TLS key as PKCS#8, encrypted by the node's lock if there is one. During a replacement it
/// contains two keys.
/// </summary>
internal sealed class NodeKeyFile(NodeDirectory folder, NodeLock? nodeLock)
{
    private const string PlainLabel = "PRIVATE KEY";
    private const string SealedLabel = "SEALED SWARM NODE KEY";
    private const string Purpose = "TLS key";

    internal static string ToPem(byte[] pkcs8) => PemEncoding.WriteString(PlainLabel, pkcs8) + "\n";

    /// <summary>
    /// Reads the keys that can be decrypted (PKCS#8 DER), newest first. Versions without locks wrote plain-text keys.
    /// </summary>
    internal ImmutableArray<byte[]> Read()
    {
        ReadOnlySpan<char> text = Encoding.UTF8.GetString(folder.Read(NodeCredentials.KeyFile) ?? []);
        var keys = ImmutableArray.CreateBuilder<byte[]>();
        while (PemEncoding.TryFind(text, out var fields))
        {
            var content = Convert.FromBase64String(text[fields.Base64Data].ToString());
            var key = text[fields.Label] switch
            {
                PlainLabel => content,
                SealedLabel => nodeLock?.Open(Purpose, content),
                _ => null,
            };
            if (key is not null)
            {
                keys.Add(key);
            }

            text = text[fields.Location.End..];
        }

        return keys.ToImmutable();
    }

    internal void Write(ImmutableArray<byte[]> keys) =>
        folder.Write(
            NodeCredentials.KeyFile,
            Encoding.UTF8.GetBytes(
                string.Concat(
                    keys.Select(key =>
                        nodeLock is null ? ToPem(key) : PemEncoding.WriteString(SealedLabel, nodeLock.Seal(Purpose, key)) + "\n"
                    )
                )
            )
        );
}
