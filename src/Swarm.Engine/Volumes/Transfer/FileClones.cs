using Microsoft.Win32.SafeHandles;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using Swarm.Linux;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Volumes.Transfer;

/// <summary>
/// Clones of the large files of a tree, which a freeze makes in place of reading them. They have no names, so no crash leaves one behind.
/// </summary>
/// <remarks>
/// A clone takes time for each extent, and each write beside a clone splits one. So most of it is made before the freeze, which then clones
/// only the ranges that no longer share their blocks.
/// </remarks>
/// <param name="reserve">While a clone exists, each write to its original needs new blocks.</param>
internal sealed class FileClones(DiskReserve reserve) : IDisposable
{
    /// <summary>A smaller file is read in less time than the sync takes that comes before a clone.</summary>
    private const long MinSize = PieceSize;

    /// <summary>Each clone holds two descriptors.</summary>
    private const int MaxClones = 1024;

    /// <summary>A clone needs this fraction of its size as free room, for what the containers write while it exists.</summary>
    private const int HeadroomDivisor = 10;

    /// <summary>Writes to a file wait while it is cloned, so an early clone is made in pieces.</summary>
    private const long PieceSize = 4 << 20;

    /// <summary>The early clones by the inode of their original. Their content does not matter, only which blocks they share.</summary>
    private readonly Dictionary<ulong, Early> _early = [];
    private readonly Queue<Clone> _clones = [];
    private long _size;

    internal bool IsEmpty => _early.Count == 0;

    /// <summary>Returns an empty file on the file system of a directory, or <c>null</c> if that cannot have one.</summary>
    internal static SafeFileHandle? TryCreateUnnamed(SafeFileHandle folder) =>
        OpenAt(folder, TreeWalk.Self, FileDescriptors.ReadWrite | FileDescriptors.Unnamed, out _);

    /// <summary>Chooses a file for a clone, and takes over its handle. Returns false if it is small, or cannot be cloned.</summary>
    internal bool TryChoose(SafeFileHandle folder, SafeFileHandle file, ulong inode, long size)
    {
        var isWanted = size >= MinSize && _early.Count < MaxClones && !_early.ContainsKey(inode);
        var copy = isWanted && reserve.HasRoomFor((_size + size) / HeadroomDivisor) ? TryCreateUnnamed(folder) : null;
        if (copy is null || !FileExtents.TryClone(file, copy, 0, PieceSize))
        {
            copy?.Dispose();
            return false;
        }

        (_early[inode], _size) = (new Early(file, copy, size), _size + size);
        return true;
    }

    /// <summary>Clones the chosen files while the containers run.</summary>
    internal void Prepare(CancellationToken cancellation)
    {
        foreach (var early in _early.Values)
        {
            var end = 2 * PieceSize;
            while (end <= early.Size && FileExtents.TryClone(early.Original, early.Copy, end - PieceSize, end))
            {
                cancellation.ThrowIfCancellationRequested();
                end += PieceSize;
            }

            early.Extents = FileExtents.Of(early.Copy);
        }
    }

    /// <summary>Completes the clone of a file that nothing changes. Returns false if the file must be read now.</summary>
    internal bool TryAdd(TreeEntry entry, SafeFileHandle file, byte[] name)
    {
        if (!_early.TryGetValue(entry.Stamp.Inode, out var early) || !IsOnDiskOf(file, early.Copy))
        {
            return false;
        }

        // Before Linux 6.1, btrfs can still name the old blocks of a write that it is compressing.
        DurableFile.Sync(file);
        FileCalls.SetLength(early.Copy, entry.Size, name);
        var changed = FileExtents.Unshared(FileExtents.Of(file), early.Extents, entry.Size);
        if (!changed.All(range => FileExtents.TryClone(file, early.Copy, range.Start, range.End)))
        {
            return false;
        }

        // A clone has holes where the original has reserved space, so the ranges are the original's.
        _clones.Enqueue(new Clone(entry.Path, early.Copy, [.. FileRanges.DataOf(file, entry.Size, name)]));
        return true;
    }

    /// <summary>Returns the clone of an entry, if it has one. Entries must come in their order.</summary>
    internal Clone? Take(TreeEntry entry) =>
        _clones.TryPeek(out var next) && next.Path.SequenceEqual(entry.Path) ? _clones.Dequeue() : null;

    /// <exception cref="IOException">The disk is about to be full, and the containers need the room more.</exception>
    internal void RequireRoom(long bytesRead) => reserve.Take(bytesRead);

    public void Dispose()
    {
        foreach (var early in _early.Values)
        {
            early.Original.Dispose();
            early.Copy.Dispose();
        }
    }

    /// <summary>A tree can have mounts, in which the same numbers mean other inodes and blocks.</summary>
    private static bool IsOnDiskOf(SafeFileHandle file, SafeFileHandle other)
    {
        var (first, second) = (StatOf(file), StatOf(other));
        return (first.OnDeviceMajor, first.OnDeviceMinor) == (second.OnDeviceMajor, second.OnDeviceMinor);
    }

    internal sealed record Clone(byte[] Path, SafeFileHandle File, List<(long Start, long End)> Ranges);

    private sealed record Early(SafeFileHandle Original, SafeFileHandle Copy, long Size)
    {
        internal List<FileExtent> Extents { get; set; } = [];
    }
}
