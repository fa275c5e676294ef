using System.Collections.Immutable;

namespace Swarm.Images.Archives;

/// <summary>
/// Reads a tar stream sequentially: ustar, GNU long names and base-256 numbers, and PAX with binary extended attributes
/// (SCHILY.xattr). All sizes and counts are validated against limits.
/// </summary>
public sealed class TarReader(Stream input, TarLimits? limits = null)
{
    private const int BlockSize = 512;
    private const int BufferSize = 256 * 1024;

    /// <summary>A member has at most a global header, a PAX header, a long name and a long link, each of which may be full.</summary>
    private const int FullHeaders = 4;

    private static readonly string[] Endings = [".tar", ".tar.zst", ".tar.zstd", ".tzst", ".tar.xz", ".txz"];

    private readonly TarLimits _limits = limits ?? TarLimits.Default;
    private readonly byte[] _buffer = new byte[BufferSize];
    private int _start;
    private int _end;
    private long _content;
    private int _padding;
    private long _entries;
    private long _total;

    /// <summary>Bytes of the extended headers since the last member.</summary>
    private long _extended;

    /// <summary>Returns whether the file is a non-empty tar archive, compressed or not. Reading it may still pass a limit.</summary>
    /// <param name="file">Read from the beginning and closed.</param>
    /// <param name="name">Decides if the content cannot be seen, because decompressing it needs too much memory.</param>
    public static bool IsArchive(Stream file, string name)
    {
        using var content = Decompression.Open(file);
        try
        {
            return new TarReader(content).Next() is not null;
        }
        catch (InvalidDataException e) when (e.InnerException is InsufficientMemoryException)
        {
            return Endings.Any(ending => name.EndsWith(ending, StringComparison.OrdinalIgnoreCase));
        }
        catch (InvalidDataException e)
        {
            return e.InnerException is NotSupportedException;
        }
    }

    /// <summary>Skips the rest of the current member and returns the next one; <c>null</c> at the end of the archive.</summary>
    /// <exception cref="InvalidDataException">The stream is not a tar archive, is truncated or exceeds a limit.</exception>
    public TarEntry? Next()
    {
        SkipContent();
        _extended = 0;
        var extended = new PaxRecords(_limits.AllowsSparse);
        byte[]? longName = null,
            longLink = null;
        while (true)
        {
            if (!TryReadBlock(out var block))
            {
                return null;
            }

            // Two zero blocks end the archive. The second one may be missing but not truncated.
            if (block.IndexOfAnyExcept((byte)0) < 0)
            {
                TryReadBlock(out _);
                return null;
            }

            var header = TarHeader.Parse(block);
            switch (header.TypeFlag)
            {
                case (byte)'x':
                    extended.Parse(ReadSpecial(header.Size));
                    break;
                case (byte)'L':
                    longName = UntilNul(ReadSpecial(header.Size));
                    break;
                case (byte)'K':
                    longLink = UntilNul(ReadSpecial(header.Size));
                    break;
                case (byte)'g' or (byte)'V':
                    ReadSpecial(header.Size);
                    break;
                default:
                    return Begin(header, extended, longName, longLink);
            }
        }
    }

    /// <summary>Returns the next chunk of the current member, valid until the next call; empty at the end of the member.</summary>
    public ReadOnlySpan<byte> ReadContent()
    {
        if (_content == 0)
        {
            return default;
        }

        if (_start == _end && !Fill())
        {
            throw Truncated();
        }

        var length = (int)Math.Min(_end - _start, _content);
        var span = _buffer.AsSpan(_start, length);
        _start += length;
        _content -= length;
        return span;
    }

    /// <summary>Returns the whole content of a small member.</summary>
    /// <exception cref="InvalidDataException">The member is larger than <paramref name="limit"/>.</exception>
    public byte[] ReadAll(int limit)
    {
        if (_content > limit)
        {
            throw new InvalidDataException($"archive member has {_content} bytes; the limit is {limit}");
        }

        var bytes = new byte[_content];
        var at = 0;
        for (var chunk = ReadContent(); !chunk.IsEmpty; chunk = ReadContent())
        {
            chunk.CopyTo(bytes.AsSpan(at));
            at += chunk.Length;
        }

        return bytes;
    }

    /// <summary>Reads the data after the end of the archive, so that a digest of the stream covers it.</summary>
    public void Drain()
    {
        SkipContent();
        long trailing = _end - _start;
        while (Fill())
        {
            trailing += _end - _start;
            if (trailing > _limits.TotalBytes)
            {
                throw new InvalidDataException($"too many bytes after the end of the tar archive: the limit is {_limits.TotalBytes}");
            }
        }
    }

    private TarEntry Begin(TarHeader header, PaxRecords extended, byte[]? longName, byte[]? longLink)
    {
        if (++_entries > _limits.Entries)
        {
            throw new InvalidDataException($"tar archive has more than {_limits.Entries} members");
        }

        var name = extended.SparseName ?? extended.Path ?? longName ?? header.Name;
        var type = header.EntryType(name);
        var size = extended.Size ?? header.Size;
        if (size < 0 || size > _limits.TotalBytes - _total)
        {
            throw TarLimits.Refusal($"tar archive exceeds {_limits.TotalBytes} bytes");
        }

        // Some writers set a size on links although no content follows (POSIX: zero for symbolic links, ignored for
        // others).
        if (type != TarEntryType.File)
        {
            size = 0;
        }

        _total += size;
        _content = size;
        _padding = (int)(-size & (BlockSize - 1));
        return new TarEntry
        {
            Type = type,
            Name = TrimSlashes(name),
            LinkName = extended.LinkPath ?? longLink ?? header.LinkName,
            Mode = header.Mode & 0b111_111_111_111,
            Uid = Id(extended.Uid ?? header.Uid),
            Gid = Id(extended.Gid ?? header.Gid),
            Size = size,
            Modified = extended.Modified ?? new TarTime(header.Modified),
            DeviceMajor = header.DeviceMajor,
            DeviceMinor = header.DeviceMinor,
            ExtendedAttributes = extended.Attributes.ToImmutable(),
            Sparse = extended.SparseRanges is { } ranges ? SparseMap.Parse(ranges, extended.SparseSize, size) : null,
            AnnouncesHoles = extended.AnnouncesHoles,
        };
    }

    private static uint Id(long value) =>
        value is >= 0 and <= uint.MaxValue
            ? (uint)value
            : throw new InvalidDataException($"tar archive: {value} is not a valid user or group id");

    private static byte[] TrimSlashes(byte[] name) => name.AsSpan().TrimEnd((byte)'/').ToArray();

    private static byte[] UntilNul(byte[] value)
    {
        var end = Array.IndexOf(value, (byte)0);
        return end < 0 ? value : value[..end];
    }

    private byte[] ReadSpecial(long size)
    {
        if (size < 0 || size > _limits.HeaderBytes)
        {
            throw TarLimits.Refusal($"tar archive: an extended header has {size} bytes; the limit is {_limits.HeaderBytes}");
        }

        // Their attributes add up, and a compressed header of any size takes a few bytes.
        var limit = FullHeaders * ((long)_limits.HeaderBytes + BlockSize);
        if ((_extended += size + BlockSize) > limit)
        {
            throw TarLimits.Refusal($"tar archive: the extended headers of one member exceed the limit of {limit} bytes");
        }

        _content = size;
        _padding = (int)(-size & (BlockSize - 1));
        var bytes = ReadAll(_limits.HeaderBytes);
        SkipContent();
        return bytes;
    }

    private void SkipContent()
    {
        while (!ReadContent().IsEmpty) { }

        // The last member's padding may be missing: the docker client omits it when it adds a Dockerfile to a
        // context (build -f -).
        while (_padding > 0 && (_start < _end || Fill()))
        {
            var length = Math.Min(_end - _start, _padding);
            _start += length;
            _padding -= length;
        }
    }

    private bool TryReadBlock(out ReadOnlySpan<byte> block)
    {
        while (_end - _start < BlockSize)
        {
            if (!Fill())
            {
                block = default;
                return _start == _end ? false : throw Truncated();
            }
        }

        block = _buffer.AsSpan(_start, BlockSize);
        _start += BlockSize;
        return true;
    }

    private bool Fill()
    {
        if (_start == _end)
        {
            _start = _end = 0;
        }
        else if (_start > 0)
        {
            _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
            _end -= _start;
            _start = 0;
        }

        var read = input.Read(_buffer, _end, _buffer.Length - _end);
        _end += read;
        return read > 0;
    }

    private static InvalidDataException Truncated() => new("unexpected EOF: the tar archive is truncated");
}
