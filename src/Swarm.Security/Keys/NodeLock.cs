using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;

namespace Swarm.Security.Keys;

/// <summary>
/// The node's sealing keys, which encrypt its other secrets on disk (TLS key, data keys). They are stored in one small
/// file, either in plain text (0600, next to the files it protects) or encrypted under the cluster's unlock key. A
/// change of the unlock key therefore replaces a single file atomically, and after a crash all secrets open with either
/// the old or the new key, never a mixture.
/// </summary>
/// <remarks>
/// A key that was stored in plain text no longer protects anything, so turning autolock on creates a new one. Until
/// everything is re-encrypted (<see cref="ForgetOldKeys"/>), the file contains both. Thread-safe.
/// </remarks>
public sealed class NodeLock
{
    public const string FileName = "swarm-node.lock";

    /// <summary>
    /// Maximum number of sealing keys in the file: the current one, and older ones left by interrupted changes.
    /// </summary>
    private const int MaxKeys = 16;

    private const int KeySize = 32;
    private const string OpenLabel = "SWARM SEALING KEYS";
    private const string LockedLabel = "LOCKED SWARM SEALING KEYS";
    private const string Purpose = "node lock";

    private readonly Lock _changing = new();
    private readonly NodeDirectory _folder;
    private readonly byte[] _locked;
    private ImmutableArray<byte[]> _keys;
    private UnlockKey? _unlockKey;

    private NodeLock(NodeDirectory folder, ImmutableArray<byte[]> keys, byte[] locked)
    {
        _folder = folder;
        _keys = keys;
        _locked = locked;
    }

    /// <summary>Whether <see cref="TryUnlock"/> is required before anything can be decrypted.</summary>
    public bool IsLocked
    {
        get
        {
            lock (_changing)
            {
                return _keys.IsEmpty;
            }
        }
    }

    /// <summary>
    /// Whether the file still contains older keys, so that the secrets encrypted under them must be re-encrypted.
    /// </summary>
    public bool HasOldKeys
    {
        get
        {
            lock (_changing)
            {
                return _keys.Length > 1;
            }
        }
    }

    /// <summary>Loads the lock of an earlier run, or durably creates one without an unlock key.</summary>
    /// <exception cref="InvalidDataException">
    /// The file is damaged: the secrets encrypted by it are lost, and the node must leave and rejoin the swarm.
    /// </exception>
    public static NodeLock LoadOrCreate(NodeDirectory folder)
    {
        if (folder.Read(FileName) is not { } file)
        {
            var created = new NodeLock(folder, [RandomNumberGenerator.GetBytes(KeySize)], []);
            created.Write(created._keys, unlockKey: null);
            return created;
        }

        var text = Encoding.UTF8.GetString(file);
        if (!PemEncoding.TryFind(text, out var fields))
        {
            throw Damaged();
        }

        var content = Convert.FromBase64String(text[fields.Base64Data]);
        return text[fields.Label] switch
        {
            OpenLabel => new NodeLock(folder, Split(content), []),
            LockedLabel => new NodeLock(folder, [], content),
            _ => throw Damaged(),
        };
    }

    /// <summary>Returns false if the key belongs to another lock or is wrong.</summary>
    public bool TryUnlock(UnlockKey key)
    {
        lock (_changing)
        {
            if (!_keys.IsEmpty)
            {
                return key.IsSame(_unlockKey);
            }

            if (SealedBytes.Open(key.Bytes, Purpose, _locked) is not { } keys)
            {
                return false;
            }

            _keys = Split(keys);
            _unlockKey = key;
            return true;
        }
    }

    /// <summary>Applies the cluster's autolock setting. Durable when it returns.</summary>
    /// <param name="wanted">The unlock key, or <c>null</c> if autolock is off.</param>
    /// <returns>
    /// True if this turned autolock on: re-encrypt everything, then call <see cref="ForgetOldKeys"/>.
    /// </returns>
    public bool Follow(UnlockKey? wanted)
    {
        lock (_changing)
        {
            EnsureOpen();
            if (wanted is null ? _unlockKey is null : wanted.IsSame(_unlockKey))
            {
                return false;
            }

            var turnsOn = _unlockKey is null;
            var keys = turnsOn ? [RandomNumberGenerator.GetBytes(KeySize), .. _keys.Take(MaxKeys - 1)] : _keys;
            Write(keys, wanted);
            (_keys, _unlockKey) = (keys, wanted);
            return turnsOn;
        }
    }

    /// <summary>Removes the older keys. Call once nothing is encrypted under them.</summary>
    public void ForgetOldKeys()
    {
        lock (_changing)
        {
            EnsureOpen();
            if (_keys.Length > 1)
            {
                ImmutableArray<byte[]> kept = [_keys[0]];
                Write(kept, _unlockKey);
                _keys = kept;
            }
        }
    }

    internal byte[] Seal(string purpose, ReadOnlySpan<byte> plain)
    {
        lock (_changing)
        {
            EnsureOpen();
            return SealedBytes.Seal(_keys[0], purpose, plain);
        }
    }

    /// <returns><c>null</c> if the data was not encrypted by this lock for this purpose.</returns>
    internal byte[]? Open(string purpose, ReadOnlySpan<byte> box)
    {
        lock (_changing)
        {
            EnsureOpen();
            foreach (var key in _keys)
            {
                if (SealedBytes.Open(key, purpose, box) is { } plain)
                {
                    return plain;
                }
            }

            return null;
        }
    }

    private static ImmutableArray<byte[]> Split(byte[] content) =>
        content.Length is > 0 and <= MaxKeys * KeySize && content.Length % KeySize == 0 ? [.. content.Chunk(KeySize)] : throw Damaged();

    private static InvalidDataException Damaged() => new($"{FileName} is damaged");

    private void EnsureOpen()
    {
        if (_keys.IsEmpty)
        {
            throw new InvalidOperationException("the node is locked");
        }
    }

    private void Write(ImmutableArray<byte[]> keys, UnlockKey? unlockKey)
    {
        byte[] content = [.. keys.SelectMany(key => key)];
        var pem = unlockKey is null
            ? PemEncoding.WriteString(OpenLabel, content)
            : PemEncoding.WriteString(LockedLabel, SealedBytes.Seal(unlockKey.Bytes, Purpose, content));
        _folder.Write(FileName, Encoding.UTF8.GetBytes(pem + "\n"));
        CryptographicOperations.ZeroMemory(content);
    }
}
