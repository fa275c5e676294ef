using System.Collections.Immutable;
using System.Security.Cryptography;

namespace Swarm.Security.Keys;

/// <summary>
/// The keys (32 random bytes each) that encrypt this node's Raft log and snapshots, themselves encrypted by the node's
/// lock. There is usually one. Between <see cref="Rotate"/> and <see cref="ForgetOldKeys"/>, the first encrypts new
/// files and the others only decrypt existing ones.
/// </summary>
public sealed class DataKeyFile
{
    public const string Name = "raft-key";
    public const int KeySize = 32;

    /// <summary>
    /// Maximum number of keys in the file. Once it is reached, rotations keep the current key, because dropping one
    /// could make a file unreadable.
    /// </summary>
    public const int MaxKeys = 16;

    private const string Purpose = "data keys";

    private readonly Lock _changing = new();
    private readonly NodeDirectory _folder;
    private readonly NodeLock _nodeLock;
    private ImmutableArray<byte[]> _keys;

    // The first key has not been used yet, so no other file depends on it.
    private bool _pending;

    private DataKeyFile(NodeDirectory folder, NodeLock nodeLock, ImmutableArray<byte[]> keys)
    {
        _folder = folder;
        _nodeLock = nodeLock;
        _keys = keys;
    }

    /// <summary>Whether files may still be encrypted under older keys.</summary>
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

    /// <summary>Returns the keys for Swarm.Store's RaftOptions.DataKeys and marks the first as in use.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Use()
    {
        lock (_changing)
        {
            _pending = false;
            return [.. _keys.Select(key => (ReadOnlyMemory<byte>)key)];
        }
    }

    /// <summary>
    /// Reads the keys, or creates one. A new key is durable when this returns, since files encrypted under a lost key
    /// would be unreadable.
    /// </summary>
    /// <param name="nodeLock">Its <see cref="NodeLock.IsLocked"/> must be false.</param>
    /// <exception cref="InvalidDataException">The file contains no keys that the lock can decrypt.</exception>
    public static DataKeyFile LoadOrCreate(NodeDirectory folder, NodeLock nodeLock)
    {
        if (folder.Read(Name) is not { } stored)
        {
            var created = new DataKeyFile(folder, nodeLock, [RandomNumberGenerator.GetBytes(KeySize)]);
            created.Reseal();
            return created;
        }

        // Versions without locks wrote a bare key.
        var keys = stored.Length == KeySize ? stored : nodeLock.Open(Purpose, stored);
        return keys is { Length: > 0 and <= MaxKeys * KeySize } && keys.Length % KeySize == 0
            ? new DataKeyFile(folder, nodeLock, [.. keys.Chunk(KeySize)])
            : throw new InvalidDataException($"{Name} ({stored.Length} bytes) is damaged, or {NodeLock.FileName} is not its lock");
    }

    /// <summary>Re-encrypts the keys under the lock's current key. Durable when it returns.</summary>
    public void Reseal()
    {
        lock (_changing)
        {
            Write(_keys);
        }
    }

    /// <summary>
    /// Adds a new first key because the existing ones were stored in plain text. Durable, and encrypted under the
    /// lock's current key, when it returns.
    /// </summary>
    public void Rotate()
    {
        lock (_changing)
        {
            var used = _pending ? _keys[1..] : _keys;
            var keys = used.Length < MaxKeys ? used.Insert(0, RandomNumberGenerator.GetBytes(KeySize)) : used;
            Write(keys);
            (_keys, _pending) = (keys, keys.Length > used.Length);
        }
    }

    /// <summary>
    /// Removes the older keys. Call once every file opens with <paramref name="key"/>. Keys created since then are
    /// kept.
    /// </summary>
    public void ForgetOldKeys(ReadOnlyMemory<byte> key)
    {
        lock (_changing)
        {
            var kept = _keys[..(_keys.IndexOf(_keys.First(one => key.Span.SequenceEqual(one))) + 1)];
            Write(kept);
            _keys = kept;
        }
    }

    private void Write(ImmutableArray<byte[]> keys)
    {
        byte[] content = [.. keys.SelectMany(key => key)];
        _folder.Write(Name, _nodeLock.Seal(Purpose, content));
        CryptographicOperations.ZeroMemory(content);
    }
}
