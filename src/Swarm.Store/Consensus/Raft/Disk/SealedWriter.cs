using System.Buffers.Binary;
using System.Security.Cryptography;
using Swarm.Linux;

namespace Swarm.Store.Consensus.Raft.Disk;

/// <summary>
/// Writes an encrypted file of any length once: a <see cref="SealedHeader"/>, then chunks of <see cref="ChunkSize"/>
/// bytes (the last one may be shorter), each sealed with AES-GCM under the file's own key and followed by its tag. The
/// nonce is the chunk number, and a last-chunk flag is the associated data, so chunks cannot be reordered and the end
/// cannot be truncated unnoticed.
/// </summary>
internal sealed class SealedWriter : SequentialStream
{
    internal const int ChunkSize = 64 << 10;
    internal const int TagSize = 16;

    /// <summary>Bytes between two syncs. A single sync at the end would delay the syncs of the log.</summary>
    private const int SyncEvery = 4 << 20;

    private readonly IDiskFile _file;
    private readonly AesGcm _cipher;
    private readonly byte[] _chunk = new byte[ChunkSize];
    private readonly byte[] _sealed = new byte[ChunkSize + TagSize];
    private int _filled;
    private long _number;
    private long _position;
    private long _unsynced;

    internal SealedWriter(IDiskFile file, ReadOnlySpan<byte> magic, long index, long term, DataKeys keys)
    {
        _file = file;
        var key = DataKeys.NewFileKey();
        _cipher = new AesGcm(key, TagSize);
        file.Write(SealedHeader.Create(magic, index, term, key, keys.Current), 0);
        _position = SealedHeader.Size;
    }

    public override bool CanRead => false;
    public override bool CanWrite => true;

    /// <summary>Number of content bytes written so far.</summary>
    public override long Position
    {
        get => (_number * ChunkSize) + _filled;
        set => throw new NotSupportedException();
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            // A full chunk is held back until more data arrives, since it may be the last.
            if (_filled == ChunkSize)
            {
                Seal(last: false);
            }

            var taken = Math.Min(buffer.Length, ChunkSize - _filled);
            buffer[..taken].CopyTo(_chunk.AsSpan(_filled));
            _filled += taken;
            buffer = buffer[taken..];
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <summary>Writes the last chunk and syncs. The file is valid only after this returns.</summary>
    internal void Complete()
    {
        Seal(last: true);
        _file.Sync();
    }

    internal static void Describe(long number, bool last, Span<byte> nonce, Span<byte> associated)
    {
        nonce.Clear();
        BinaryPrimitives.WriteInt64LittleEndian(nonce, number);
        associated[0] = last ? (byte)1 : (byte)0;
    }

    protected override void Dispose(bool disposing)
    {
        _cipher.Dispose();
        _file.Dispose();
        base.Dispose(disposing);
    }

    private void Seal(bool last)
    {
        Span<byte> nonce = stackalloc byte[12];
        Span<byte> associated = stackalloc byte[1];
        Describe(_number, last, nonce, associated);
        _cipher.Encrypt(nonce, _chunk.AsSpan(0, _filled), _sealed.AsSpan(0, _filled), _sealed.AsSpan(_filled, TagSize), associated);
        _file.Write(_sealed.AsSpan(0, _filled + TagSize), _position);
        _position += _filled + TagSize;
        _unsynced += _filled;
        _filled = 0;
        _number++;
        if (_unsynced >= SyncEvery)
        {
            _file.Sync();
            _unsynced = 0;
        }
    }
}
