using Microsoft.Win32.SafeHandles;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Images.Archives;

/// <summary>Sums the sizes of all files in a tree. Hard-linked files are counted once.</summary>
public static class TreeSize
{
    private const int MaximumDepth = 512;

    /// <summary>Returns 0 if the directory does not exist.</summary>
    public static long Of(string path) => Of(path, withLinks: true);

    /// <summary>Excludes symbolic links, like the size of an archive of the tree.</summary>
    public static long OfContent(string path) => Of(path, withLinks: false);

    private static long Of(string path, bool withLinks)
    {
        using var root = TryOpenRoot(path);
        return root is null ? 0 : Of(root, withLinks, [], 1);
    }

    private static long Of(SafeFileHandle folder, bool withLinks, HashSet<(uint, uint, ulong)> linked, int depth)
    {
        long size = 0;
        foreach (var name in Names(folder))
        {
            if (!TryStat(folder, name, out var stat))
            {
                continue;
            }

            if (stat.Kind == S_IFLNK && !withLinks)
            {
                continue;
            }

            if (stat.Kind != S_IFDIR)
            {
                size += stat.Links == 1 || linked.Add((stat.OnDeviceMajor, stat.OnDeviceMinor, stat.Inode)) ? (long)stat.Size : 0;
            }
            else if (depth < MaximumDepth)
            {
                // The directory may have been deleted by a running container.
                using var child = OpenAt(folder, name, O_DIRECTORY, out _);
                size += child is null ? 0 : Of(child, withLinks, linked, depth + 1);
            }
        }

        return size;
    }
}
