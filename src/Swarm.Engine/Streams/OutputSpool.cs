using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;
using Swarm.Images.Layers;
using Swarm.Linux;

namespace Swarm.Engine.Streams;

/// <summary>
/// A queue of frames for a slow client, in a ring buffer on disk. The file has no name, so the kernel deletes it with
/// its last descriptor. Not thread-safe.
/// </summary>
/// <param name="folder">Folder of the file, which is created with the first frame.</param>
/// <param name="capacity">Maximum size of the file in bytes, including <see cref="LengthSize"/> for each frame.</param>
internal sealed class OutputSpool(string folder, long capacity) : IDisposable
{
    public const int LengthSize = sizeof(int);
    private const int FileMode = 0b110_000_000; // 0600

    private readonly DiskReserve _reserve = new(folder, DiskSpace.Of, "output for a slow client");
    private readonly Queue<byte[]> _inMemory = [];
    private SafeFileHandle? _file;

    /// <summary>Positions in the stream of all frames, of which the file holds the unread part.</summary>
    private long _read,
        _written;

    /// <summary>Bytes of the file that have been written, and therefore have disk space.</summary>
    private long _size;

    public bool IsEmpty => _read == _written && _inMemory.Count == 0;

    /// <summary>Appends a frame. Returns `false` if the file or the disk is full.</summary>
    public bool TryAdd(ReadOnlySpan<byte> frame)
    {
        var end = _written + LengthSize + frame.Length;
        if (_inMemory.Count > 0 || end - _read > capacity)
        {
            return false;
        }

        try
        {
            var size = Math.Min(end, capacity);
            if (size > _size)
            {
                _reserve.Take(size - _size);
                _size = size;
            }

            _file ??= new SafeFileHandle(
                FileDescriptors.Open(folder, FileDescriptors.ReadWrite | FileDescriptors.Unnamed, FileMode),
                ownsHandle: true
            );
            Span<byte> length = stackalloc byte[LengthSize];
            BinaryPrimitives.WriteInt32LittleEndian(length, frame.Length);
            Write(length, _written);
            Write(frame, _written + LengthSize);
        }
        catch (IOException)
        {
            return false; // the caller waits until the client has taken more, or keeps the frame in memory
        }

        _written = end;
        return true;
    }

    /// <summary>Appends a frame in memory, when the file or the disk is full.</summary>
    public void KeepInMemory(ReadOnlySpan<byte> frame) => _inMemory.Enqueue(frame.ToArray());

    /// <summary>Removes the oldest frame and copies it to <paramref name="buffer"/>.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public int Take(Span<byte> buffer)
    {
        if (_read == _written)
        {
            var frame = _inMemory.Dequeue();
            frame.CopyTo(buffer);
            return frame.Length;
        }

        Span<byte> prefix = stackalloc byte[LengthSize];
        Read(prefix, _read);
        var length = BinaryPrimitives.ReadInt32LittleEndian(prefix);
        Read(buffer[..length], _read + LengthSize);
        _read += LengthSize + length;
        return length;
    }

    public void Dispose() => _file?.Dispose();

    private void Write(ReadOnlySpan<byte> bytes, long position)
    {
        var offset = position % capacity;
        var first = (int)Math.Min(bytes.Length, capacity - offset);
        RandomAccess.Write(_file!, bytes[..first], offset);
        RandomAccess.Write(_file!, bytes[first..], 0);
    }

    private void Read(Span<byte> bytes, long position)
    {
        while (!bytes.IsEmpty)
        {
            var offset = position % capacity;
            var count = RandomAccess.Read(_file!, bytes[..(int)Math.Min(bytes.Length, capacity - offset)], offset);
            if (count == 0)
            {
                throw new EndOfStreamException("the spooled output is shorter than it was written");
            }

            position += count;
            bytes = bytes[count..];
        }
    }
}
