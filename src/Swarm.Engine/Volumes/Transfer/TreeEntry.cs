using System.Collections.Immutable;
using System.Text;
using Swarm.Images.Archives;

namespace Swarm.Engine.Volumes.Transfer;

/// <summary>All that a transfer keeps of a file, except for its content.</summary>
/// <param name="Path">Each name follows a zero byte, so that byte order is the order of a walk. Empty for the top directory.</param>
/// <param name="Mode">The type and permissions of stat(2), or 0 for a further hard link to a file.</param>
/// <param name="Link">The target of a symbolic link, or the first path of a hard link.</param>
internal sealed record TreeEntry(byte[] Path, int Mode, byte[] Link)
{
    internal (uint User, uint Group) Owner { get; init; }

    internal TarTime Modified { get; init; }

    internal long Size { get; init; }

    internal (uint Major, uint Minor) Device { get; init; }

    internal ImmutableArray<(string Name, byte[] Value)> Attributes { get; init; } = [];

    /// <summary>The source's inode and its time of change, which any later write changes. Zero if that cannot be relied on.</summary>
    internal (ulong Inode, long Seconds, uint Nanoseconds) Stamp { get; init; }

    internal EntryChange Change { get; init; }

    internal int Kind => Mode & DirectoryCalls.S_IFMT;

    internal bool IsHardLink => Mode == 0;

    internal string Text => "." + Encoding.UTF8.GetString(Path).Replace('\0', '/');

    /// <summary>Fractions of seconds do not count, because not all file systems store them.</summary>
    internal bool IsAlike(TreeEntry other) =>
        (Mode, Owner, Modified.Seconds, Size, Device) == (other.Mode, other.Owner, other.Modified.Seconds, other.Size, other.Device)
        && Path.SequenceEqual(other.Path)
        && Link.SequenceEqual(other.Link)
        && Attributes.SequenceEqual(other.Attributes, (left, right) => left.Name == right.Name && left.Value.SequenceEqual(right.Value));
}

/// <summary>How a regular file relates to the one that the receiver has at its path.</summary>
internal enum EntryChange : byte
{
    New = 0,
    Patched = 1,
    Same = 2,
}

/// <summary>A range of a regular file that is no hole.</summary>
/// <param name="Hash">The first half of its SHA-256.</param>
public readonly record struct TreeBlock(long Offset, int Length, Guid Hash)
{
    /// <summary>No block crosses a multiple of this size.</summary>
    public const int MaxLength = 256 << 10;

    internal static TreeBlock Of(long offset, ReadOnlySpan<byte> content)
    {
        Span<byte> hash = stackalloc byte[32];
        System.Security.Cryptography.SHA256.HashData(content, hash);
        return new TreeBlock(offset, content.Length, new Guid(hash[..16]));
    }
}
