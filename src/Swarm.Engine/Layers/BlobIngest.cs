using System.Buffers;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using Swarm.Linux;
using Swarm.Registry;

namespace Swarm.Engine.Layers;

/// <summary>
/// A blob being written to a <see cref="BlobStore"/>. Another thread hashes a full buffer while the next one is filled.
/// Not thread-safe.
/// </summary>
public sealed class BlobIngest : IDisposable
{
    private const int BufferSize = 512 * 1024;

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly SafeFileHandle _file;
    private readonly string _path;
    private readonly string _folder;
    private readonly long _limit;
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(BufferSize);

    /// <summary>The previous buffer, which <see cref="_hashing"/> reads.</summary>
    private byte[]? _full;
    private Task _hashing = Task.CompletedTask;
    private int _buffered;
    private long _written;
    private bool _committed;

    internal BlobIngest(string path, string folder, long limit)
    {
        _path = path;
        _folder = folder;
        _limit = limit;
        _file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write);
    }

    public long Count { get; private set; }

    /// <exception cref="InvalidDataException">The blob exceeds the limit.</exception>
    public void Append(ReadOnlySpan<byte> chunk)
    {
        Count += chunk.Length;
        if (Count > _limit)
        {
            throw new InvalidDataException($"blob exceeds {_limit} bytes");
        }

        while (!chunk.IsEmpty)
        {
            var count = Math.Min(chunk.Length, BufferSize - _buffered);
            chunk[..count].CopyTo(_buffer.AsSpan(_buffered));
            _buffered += count;
            chunk = chunk[count..];
            if (_buffered == BufferSize)
            {
                HandOver();
            }
        }
    }

    /// <summary>Makes the blob durable under its digest.</summary>
    /// <exception cref="InvalidDataException">The digest differs from <paramref name="expected"/>.</exception>
    public Digest Commit(Digest expected) =>
        Commit(digest =>
        {
            if (expected != digest)
            {
                throw new InvalidDataException($"blob is {digest}, expected {expected}");
            }
        });

    /// <summary>Makes the blob durable under its digest.</summary>
    /// <param name="before">
    /// Called with the digest before the blob becomes visible. It can lease the blob, or throw an exception to reject
    /// it.
    /// </param>
    public Digest Commit(Action<Digest> before)
    {
        _hashing.Wait();
        _hash.AppendData(_buffer, 0, _buffered);
        var digest = Digest.FromHash(_hash.GetHashAndReset());
        before(digest);
        RandomAccess.Write(_file, _buffer.AsSpan(0, _buffered), _written);
        DurableFile.Sync(_file);
        BlobStore.Place(_path, Path.Combine(_folder, digest.Hex));
        _committed = true;
        return digest;
    }

    /// <summary>Deletes an uncommitted blob. Writes nothing, so it also works on a full disk.</summary>
    public void Dispose()
    {
        _hashing.Wait();
        _file.Dispose();
        _hash.Dispose();
        ArrayPool<byte>.Shared.Return(_buffer);
        if (_full is not null)
        {
            ArrayPool<byte>.Shared.Return(_full);
        }

        if (!_committed)
        {
            File.Delete(_path);
        }
    }

    private void HandOver()
    {
        var full = _buffer;
        RandomAccess.Write(_file, full.AsSpan(0, BufferSize), _written);
        _written += BufferSize;
        _hashing.Wait();
        _hashing = Task.Run(() => _hash.AppendData(full, 0, BufferSize));
        (_buffer, _full, _buffered) = (_full ?? ArrayPool<byte>.Shared.Rent(BufferSize), full, 0);
    }
}
