using System.Collections.Immutable;
using System.Text;

namespace Swarm.Images.Archives;

/// <summary>Type flags of a tar header (POSIX.1-2017, pax, "ustar Interchange Format").</summary>
public enum TarEntryType : byte
{
    File = (byte)'0',
    HardLink = (byte)'1',
    SymbolicLink = (byte)'2',
    CharacterDevice = (byte)'3',
    BlockDevice = (byte)'4',
    Directory = (byte)'5',
    Fifo = (byte)'6',
}

/// <summary>A member of a tar archive. Names are bytes, as in the kernel, and may be invalid UTF-8.</summary>
public sealed record TarEntry
{
    public required TarEntryType Type { get; init; }

    /// <summary>The name as written in the archive, without trailing slashes.</summary>
    public required byte[] Name { get; init; }

    /// <summary>Target of a hard or symbolic link.</summary>
    public byte[] LinkName { get; init; } = [];

    /// <summary>Permission bits including set-uid, set-gid and sticky: octal 0 to 07777.</summary>
    public int Mode { get; init; }
    public uint Uid { get; init; }
    public uint Gid { get; init; }

    /// <summary>Number of content bytes that follow; 0 for everything except files.</summary>
    public long Size { get; init; }
    public TarTime Modified { get; init; }
    public uint DeviceMajor { get; init; }
    public uint DeviceMinor { get; init; }
    public ImmutableArray<TarAttribute> ExtendedAttributes { get; init; } = [];

    /// <summary>Set if the content leaves out the holes of the file.</summary>
    internal SparseMap? Sparse { get; init; }

    /// <summary>Whether the header has <see cref="SparseMap.Comment"/>.</summary>
    internal bool AnnouncesHoles { get; init; }

    /// <summary>The name as text, for messages and for names known to be ASCII.</summary>
    public string NameText => Encoding.UTF8.GetString(Name);

    /// <summary>Returns this member in a directory.</summary>
    /// <param name="prefix">The directory with a trailing slash, or empty.</param>
    public TarEntry Below(byte[] prefix) =>
        this with
        {
            Name = [.. prefix, .. Name],
            LinkName = Type == TarEntryType.HardLink ? [.. prefix, .. LinkName] : LinkName,
        };
}

/// <param name="Seconds">Seconds since 1970-01-01 UTC; negative for earlier times.</param>
public readonly record struct TarTime(long Seconds, int Nanoseconds = 0);

/// <summary>An extended attribute (xattr(7)) with a binary value.</summary>
public sealed record TarAttribute(string Name, byte[] Value);
