using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Files;

/// <summary>
/// Computes the changes of a container from the upper directory of its overlay. An entry there is new or modified, a
/// 0,0 device hides an entry of the image, and an opaque directory hides the image's directory (kernel documentation,
/// filesystems/overlayfs.rst).
/// </summary>
internal sealed class FileSystemChanges : IDisposable
{
    private readonly SafeFileHandle _upper;
    private readonly List<SafeFileHandle> _lowers;
    private readonly List<FileSystemChange> _changes = [];
    private readonly bool _hasFuseMarks;

    private FileSystemChanges(RootfsFolders folders)
    {
        _hasFuseMarks = FuseMarks.AreIn(folders.Upper);
        _upper = OpenRoot(folders.Upper);
        _lowers = [.. folders.Lowers.Select(OpenRoot)];
    }

    /// <summary>Returns the changes sorted by name, each directory before its content.</summary>
    public static IReadOnlyList<FileSystemChange> Of(RootfsFolders folders)
    {
        using var changes = new FileSystemChanges(folders);
        changes.Walk(changes._upper, [], isInImage: true, isOpaque: false);
        return changes._changes;
    }

    public void Dispose()
    {
        _upper.Dispose();
        _lowers.ForEach(lower => lower.Dispose());
    }

    private void Walk(SafeFileHandle folder, byte[] path, bool isInImage, bool isOpaque)
    {
        var names = SortedNames(folder);
        if (_hasFuseMarks)
        {
            names.RemoveAll(FuseMarks.IsMark);
        }

        if (isOpaque && isInImage)
        {
            AddHidden(path, names);
        }

        foreach (var name in names)
        {
            if (TryStat(folder, name, out var stat))
            {
                Visit(folder, name, [.. path, (byte)'/', .. name], stat, isInImage);
            }
        }
    }

    private void Visit(SafeFileHandle folder, byte[] name, byte[] path, in Stat stat, bool isInImage)
    {
        var original = isInImage ? FindInImage(path) : null;
        if (stat is { Kind: S_IFCHR, DeviceMajor: 0, DeviceMinor: 0 })
        {
            if (original is not null)
            {
                Add(path, ChangeKind.Deleted);
            }

            return;
        }

        var isFolder = stat.Kind == S_IFDIR;
        var wasFolder = original is { Kind: S_IFDIR };
        var at = _changes.Count;
        Add(path, original is null ? ChangeKind.Added : ChangeKind.Modified);
        if (!isFolder)
        {
            return;
        }

        using (var child = OpenAt(folder, name, O_DIRECTORY, out var errno) ?? throw Failure("open", name, errno))
        {
            Walk(child, path, wasFolder, OverlayWhiteouts.IsOpaque(child, _hasFuseMarks));
        }

        if (wasFolder && _changes.Count == at + 1 && Same(stat, original!.Value))
        {
            _changes.RemoveAt(at); // overlayfs copied it up for an entry that the container has deleted since
        }
    }

    /// <summary>Adds the image's entries in a directory that the container has replaced, except those it has recreated.</summary>
    private void AddHidden(byte[] path, List<byte[]> own)
    {
        var recreated = own.Select(Convert.ToHexString).ToHashSet();
        var seen = new HashSet<string>();
        foreach (var lower in _lowers)
        {
            using var folder = OpenInRoot(lower, path, O_DIRECTORY | O_NOFOLLOW, out _);
            foreach (var name in folder is null ? [] : Names(folder))
            {
                byte[] child = [.. path, (byte)'/', .. name];
                if (!recreated.Contains(Convert.ToHexString(name)) && seen.Add(Convert.ToHexString(name)) && FindInImage(child) is not null)
                {
                    Add(child, ChangeKind.Deleted);
                }
            }
        }
    }

    /// <summary>Returns the image's entry at a path; <c>null</c> if there is none.</summary>
    private Stat? FindInImage(byte[] path)
    {
        foreach (var lower in _lowers)
        {
            using var file = OpenInRoot(lower, path, O_PATH | O_NOFOLLOW, out _);
            if (file is not null)
            {
                var stat = StatOf(file);
                return stat is { Kind: S_IFCHR, DeviceMajor: 0, DeviceMinor: 0 } ? null : stat;
            }

            if (HidesBelow(lower, path))
            {
                return null;
            }
        }

        return null;
    }

    /// <summary>Returns whether this layer hides the path in lower layers: a parent is opaque or not a directory.</summary>
    private static bool HidesBelow(SafeFileHandle lower, byte[] path)
    {
        for (var end = Array.LastIndexOf(path, (byte)'/'); end > 0; end = Array.LastIndexOf(path, (byte)'/', end - 1))
        {
            var (parentPath, name) = ArchivePath.Split(path[..end]);
            using var parent = OpenInRoot(lower, parentPath, O_DIRECTORY | O_NOFOLLOW, out _);
            if (
                parent is not null
                && TryStat(parent, name, out var stat)
                && (stat.Kind != S_IFDIR || ExtendedAttributeCalls.GetAt(parent, name, ExtendedAttributeCalls.OverlayOpaque) is [(byte)'y'])
            )
            {
                return true;
            }
        }

        return false;
    }

    private static bool Same(in Stat left, in Stat right) =>
        left.Mode == right.Mode
        && left.Uid == right.Uid
        && left.Gid == right.Gid
        && left.Modified.Seconds == right.Modified.Seconds
        && left.Modified.Nanoseconds == right.Modified.Nanoseconds;

    private void Add(byte[] path, ChangeKind kind) => _changes.Add(new FileSystemChange(Encoding.UTF8.GetString(path), kind));
}
