using Microsoft.Win32.SafeHandles;
using Swarm.Images.Archives;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Volumes.Transfer;

/// <summary>Visits a tree in the order of its paths, while containers may change it. It follows no symbolic link.</summary>
internal static class TreeWalk
{
    /// <summary>Each level holds a descriptor.</summary>
    internal const int MaxDepth = 512;

    internal static readonly byte[] Self = [(byte)'.'];

    internal delegate void StatVisitor(SafeFileHandle folder, byte[] name, byte[] path, in Stat stat);

    /// <summary>Returns whether an error only means that a file was removed or replaced after it had been listed.</summary>
    internal static bool IsRace(int errno) => errno is ENOENT or ENOTDIR or ELOOP or EINVAL or ENXIO;

    /// <summary>Opens a regular file. Returns <c>null</c> if it was removed or replaced after it had been listed.</summary>
    internal static SafeFileHandle? OpenFile(SafeFileHandle folder, byte[] name, ulong inode)
    {
        var file = OpenAt(folder, name, O_NONBLOCK, out var errno);
        if (file is null && !IsRace(errno))
        {
            throw Failure("open", name, errno);
        }

        if (file is not null && StatOf(file) is { Kind: S_IFREG } stat && stat.Inode == inode)
        {
            return file;
        }

        file?.Dispose();
        return null;
    }

    /// <summary>Returns the attributes that belong to the data. Labels of security modules belong to the machine.</summary>
    internal static IEnumerable<string> AttributesOf(SafeFileHandle folder, byte[] name) =>
        ExtendedAttributeCalls
            .NamesAt(folder, name)
            .Where(key => key == "security.capability" || !key.StartsWith("security.", StringComparison.Ordinal))
            .Where(key => !key.StartsWith("btrfs.", StringComparison.Ordinal) && !key.StartsWith("trusted.SGI_", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);

    /// <summary>Returns the bytes on disk, and when a file was last written.</summary>
    internal static (long Size, DateTimeOffset ModifiedAt) Measure(string path, CancellationToken cancellation)
    {
        var (size, modified) = (0L, 0L);
        using var root = TryOpenRoot(path);
        if (root is not null)
        {
            Visit(root, Self, [], Add, skips: null, cancellation);
        }

        return (size, DateTimeOffset.FromUnixTimeSeconds(Math.Min(modified, DateTimeOffset.MaxValue.ToUnixTimeSeconds())));

        void Add(SafeFileHandle folder, byte[] name, byte[] at, in Stat stat)
        {
            size += stat.Kind == S_IFDIR ? 0 : (long)stat.Blocks * 512 / Math.Max(1, stat.Links);

            // A restore gives the top directory the present time.
            modified = at.Length > 0 ? Math.Max(modified, stat.Modified.Seconds) : 0;
        }
    }

    /// <summary>Calls <paramref name="visit"/> with each entry, its directory and its name.</summary>
    internal static void Run(SafeFileHandle root, Action<TreeEntry, SafeFileHandle, byte[]> visit, CancellationToken cancellation) =>
        Run(root, visit, skips: null, cancellation);

    /// <param name="skips">Returns whether a path is left out, with all that is below it.</param>
    internal static void Run(
        SafeFileHandle root,
        Action<TreeEntry, SafeFileHandle, byte[]> visit,
        Func<byte[], bool>? skips,
        CancellationToken cancellation
    )
    {
        Dictionary<(uint, uint, ulong), (byte[] Path, uint Left)> linked = [];
        Visit(root, Self, [], Describe, skips, cancellation);

        void Describe(SafeFileHandle folder, byte[] name, byte[] path, in Stat stat)
        {
            var (inode, hasLinks) = ((stat.OnDeviceMajor, stat.OnDeviceMinor, stat.Inode), stat.Links > 1 && stat.Kind != S_IFDIR);
            if (hasLinks && linked.Remove(inode, out var first))
            {
                if (first.Left > 1)
                {
                    linked.Add(inode, (first.Path, first.Left - 1));
                }

                visit(new TreeEntry(path, 0, first.Path), folder, name);
            }
            else
            {
                if (hasLinks)
                {
                    linked.Add(inode, (path, stat.Links - 1));
                }

                visit(EntryOf(folder, name, path, stat), folder, name);
            }
        }
    }

    internal static void Visit(
        SafeFileHandle folder,
        byte[] name,
        byte[] path,
        StatVisitor visit,
        Func<byte[], bool>? skips,
        CancellationToken cancellation
    )
    {
        cancellation.ThrowIfCancellationRequested();
        if (skips?.Invoke(path) == true || !TryStat(folder, name, out var stat))
        {
            return;
        }

        visit(folder, name, path, stat);
        if (stat.Kind != S_IFDIR)
        {
            return;
        }

        if (path.Count((byte)0) >= MaxDepth)
        {
            throw new IOException($"directories are nested more than {MaxDepth} levels deep");
        }

        using var inner = OpenAt(folder, name, O_DIRECTORY, out var errno);
        if (inner is null && !IsRace(errno))
        {
            throw Failure("open", name, errno);
        }

        foreach (var child in inner is null ? [] : SortedNames(inner))
        {
            Visit(inner!, child, [.. path, 0, .. child], visit, skips, cancellation);
        }
    }

    private static TreeEntry EntryOf(SafeFileHandle folder, byte[] name, byte[] path, in Stat stat)
    {
        var entry = new TreeEntry(path, stat.Mode, stat.Kind == S_IFLNK ? Self : [])
        {
            Owner = (stat.Uid, stat.Gid),
            Modified = new TarTime(stat.Modified.Seconds, (int)stat.Modified.Nanoseconds),
            Size = stat.Kind == S_IFREG ? (long)stat.Size : 0,
            Device = (stat.DeviceMajor, stat.DeviceMinor),
        };
        try
        {
            return entry with
            {
                Link = stat.Kind == S_IFLNK ? ReadLink(folder, name) : [],
                Attributes =
                [
                    .. from key in AttributesOf(folder, name)
                    let value = ExtendedAttributeCalls.GetAt(folder, name, key)
                    where value is not null
                    select (key, value),
                ],
                Stamp = (stat.Inode, stat.Changed.Seconds, stat.Changed.Nanoseconds),
            };
        }
        catch (IOException e) when (IsRace(e.HResult))
        {
            // Later entries may lie below this one, or link to it. The next pass corrects it.
            return entry;
        }
    }
}
