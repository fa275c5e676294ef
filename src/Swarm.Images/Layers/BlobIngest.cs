using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using Swarm.Linux;
using Swarm.Registry;

namespace Swarm.Images.Layers;

/// <summary>
/// A blob being written to a <see cref="BlobStore"/>. A thread of its own hashes the full buffers while the next one is filled.
/// Not thread-safe.
/// </summary>
public sealed class BlobIngest : IDisposable
{
    private const int BufferSize = 512 * 1024,
        MaxFullBuffers = 4;

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly SafeFileHandle _file;
    private readonly string _path;
    private readonly string _folder;
    private readonly long _limit;
    private readonly BlockingCollection<byte[]> _full = new(MaxFullBuffers);
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(BufferSize);

    /// <summary><c>null</c> until a buffer is full.</summary>
    private Task? _hashing;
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
        EndHashing();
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
        EndHashing();
        _full.Dispose();
        _file.Dispose();
        _hash.Dispose();
        ArrayPool<byte>.Shared.Return(_buffer);
        if (!_committed)
        {
            File.Delete(_path);
        }
    }

    private void HandOver()
    {
        RandomAccess.Write(_file, _buffer.AsSpan(0, BufferSize), _written);
        _written += BufferSize;
        _hashing ??= Task.Factory.StartNew(HashFullBuffers, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        _full.Add(_buffer);
        (_buffer, _buffered) = (ArrayPool<byte>.Shared.Rent(BufferSize), 0);
    }

    private void HashFullBuffers()
    {
        foreach (var buffer in _full.GetConsumingEnumerable())
        {
            _hash.AppendData(buffer, 0, BufferSize);
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private void EndHashing()
    {
        _full.CompleteAdding();
        _hashing?.Wait();
    }
}
