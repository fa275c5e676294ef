using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace Swarm.Engine.Volumes.Transfer;

/// <summary>
/// Remembers the hashes of the blocks that a pass has read, so that its next round recognises them several times faster than it could hash
/// them. It knows a block by its GMAC (NIST SP 800-38D). The key and the tags stay in this process, so no content can be made to collide,
/// and one nonce serves for all. Thread-safe.
/// </summary>
internal sealed class BlockMemory
{
    /// <summary>That covers 64 GiB, which no freeze could read.</summary>
    private const int MaxBlocks = 1 << 18;

    private const int TagBytes = 16,
        NonceBytes = 12;

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(16);
    private readonly ConcurrentDictionary<Guid, Guid> _hashes = [];
    private int _count;

    /// <summary>Returns the same as <see cref="TreeBlock.Of"/>.</summary>
    internal TreeBlock BlockOf(long offset, ReadOnlySpan<byte> content)
    {
        if (content.Length < TreeBlock.MaxLength)
        {
            return TreeBlock.Of(offset, content);
        }

        Span<byte> tag = stackalloc byte[TagBytes];
        using var gmac = new AesGcm(_key, TagBytes);
        gmac.Encrypt(stackalloc byte[NonceBytes], plaintext: [], ciphertext: [], tag, associatedData: content);
        if (_hashes.TryGetValue(new Guid(tag), out var hash))
        {
            return new TreeBlock(offset, content.Length, hash);
        }

        var block = TreeBlock.Of(offset, content);
        if (Interlocked.Increment(ref _count) <= MaxBlocks)
        {
            _hashes[new Guid(tag)] = block.Hash;
        }

        return block;
    }
}
