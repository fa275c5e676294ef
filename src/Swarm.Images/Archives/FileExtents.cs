using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Swarm.Images.Archives;

/// <summary>A range of a file whose bytes lie in one piece on its disk.</summary>
public readonly record struct FileExtent(long Start, long End, long DiskOffset);

/// <summary>Where files are on their disk (the kernel's Documentation/filesystems/fiemap.rst), and clones of their ranges.</summary>
public static partial class FileExtents
{
    private const nuint FS_IOC_FIEMAP = 0xC020_660B,
        FICLONERANGE = 0x4020_940D;
    private const long FIEMAP_FLAG_SYNC = 1;

    /// <summary>The flags LAST, MERGED and SHARED. With any other, the place on the disk does not tell the content.</summary>
    private const uint PlainFlags = 0x1 | 0x1000 | 0x2000;

    /// <summary>The sizes of struct fiemap and struct fiemap_extent, in words of 64 bits.</summary>
    private const int HeaderWords = 4,
        ExtentWords = 7;

    private const int ExtentsPerCall = 1024;

    /// <summary>Writes the file's dirty pages, and returns its plain extents in order. After an error, the list ends.</summary>
    public static List<FileExtent> Of(SafeFileHandle file)
    {
        List<FileExtent> extents = [];
        var map = new long[HeaderWords + (ExtentsPerCall * ExtentWords)];
        for (var offset = 0L; ; )
        {
            // The third word has the flags and the number of extents, both of 32 bits. All supported processors are little-endian.
            (map[0], map[1], map[2], map[3]) = (offset, long.MaxValue - offset, offset == 0 ? FIEMAP_FLAG_SYNC : 0, ExtentsPerCall);
            var count = ioctl(file, FS_IOC_FIEMAP, map) == 0 ? (int)(map[2] >> 32) : 0;
            for (var at = HeaderWords; at < HeaderWords + (count * ExtentWords); at += ExtentWords)
            {
                offset = map[at] + map[at + 2];
                if (((uint)map[at + 5] & ~PlainFlags) == 0)
                {
                    extents.Add(new FileExtent(map[at], offset, map[at + 1]));
                }
            }

            if (count < ExtentsPerCall)
            {
                return extents;
            }
        }
    }

    /// <summary>Returns the ranges below <paramref name="size"/> in which two files do not have the same blocks of the disk.</summary>
    public static IEnumerable<(long Start, long End)> Unshared(List<FileExtent> one, List<FileExtent> other, long size)
    {
        var offset = 0L;
        for (var (i, j) = (0, 0); i < one.Count && j < other.Count; (i, j) = one[i].End <= other[j].End ? (i + 1, j) : (i, j + 1))
        {
            var (start, end) = (Math.Max(one[i].Start, other[j].Start), Math.Min(Math.Min(one[i].End, other[j].End), size));
            var isShared = start < end && one[i].DiskOffset - one[i].Start == other[j].DiskOffset - other[j].Start;
            if (isShared && start > offset)
            {
                yield return (offset, start);
            }

            offset = isShared ? end : offset;
        }

        if (offset < size)
        {
            yield return (offset, size);
        }
    }

    /// <summary>Makes a range equal in both files (ioctl_ficlonerange(2)). It has whole blocks, or ends with the files.</summary>
    public static bool TryClone(SafeFileHandle from, SafeFileHandle to, long start, long end) =>
        ioctl(to, FICLONERANGE, [from.DangerousGetHandle(), start, end - start, start]) == 0;

    [LibraryImport("libc")]
    private static partial int ioctl(SafeFileHandle file, nuint request, Span<long> argument);
}
