using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Images.Archives;

/// <summary>The holes, copies and clones of files. Names only appear in error messages.</summary>
public static partial class FileRanges
{
    private const int SEEK_DATA = 3,
        SEEK_HOLE = 4;
    private const int FALLOC_FL_KEEP_SIZE = 1,
        FALLOC_FL_PUNCH_HOLE = 2;
    private const nuint FICLONE = 0x4004_9409;

    /// <summary>Returns whether a file has no holes. Databases reserve their logs with fallocate(2), which lseek(2) calls a hole.</summary>
    public static bool IsAllocated(SafeFileHandle file, long size) => (long)StatOf(file).Blocks * 512 >= size;

    /// <summary>Returns the ranges below <paramref name="size"/> that are not holes. Reserved space counts as data.</summary>
    public static IEnumerable<(long Start, long End)> DataOf(SafeFileHandle file, long size, byte[] name)
    {
        if (size > 0 && IsAllocated(file, size))
        {
            yield return (0, size);
            yield break;
        }

        for (var offset = 0L; offset < size && Seek(file, offset, SEEK_DATA, name) is { } start && start < size; )
        {
            offset = Math.Clamp(Seek(file, start, SEEK_HOLE, name) ?? size, start + 1, size);
            yield return (start, offset);
        }
    }

    public static void PunchHole(SafeFileHandle file, long start, long end, byte[] name)
    {
        if (end > start)
        {
            Check(fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, start, end - start), "punch a hole into", name);
        }
    }

    public static void Allocate(SafeFileHandle file, long size, byte[] name) => Check(fallocate(file, 0, 0, size), "allocate", name);

    /// <summary>Shares all blocks of a file (ioctl_ficlone(2)). The errors of a refusal vary, and a copy meets the real ones.</summary>
    public static bool TryClone(SafeFileHandle from, SafeFileHandle to) => ioctl(to, FICLONE, from) == 0;

    /// <summary>Copies a range to the same offset, or less if the file has shrunk.</summary>
    public static void Copy(SafeFileHandle from, SafeFileHandle to, long offset, long length, byte[] name)
    {
        FileCalls.MoveTo(to, offset, name);
        for (var end = offset + length; offset < end; )
        {
            var copied = sendfile(to, from, ref offset, (nuint)(end - offset));
            if (copied < 0)
            {
                throw Failure("copy", name);
            }

            if (copied == 0)
            {
                return;
            }
        }
    }

    /// <summary>Returns <c>null</c> at the end of the file.</summary>
    private static long? Seek(SafeFileHandle file, long offset, int whence, byte[] name)
    {
        var found = lseek(file, offset, whence);
        if (found < 0 && Marshal.GetLastPInvokeError() != ENXIO)
        {
            throw Failure("seek in", name);
        }

        return found < 0 ? null : found;
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial long lseek(SafeFileHandle file, long offset, int whence);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fallocate(SafeFileHandle file, int mode, long offset, long length);

    [LibraryImport("libc")]
    private static partial int ioctl(SafeFileHandle file, nuint request, SafeFileHandle other);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint sendfile(SafeFileHandle to, SafeFileHandle from, ref long offset, nuint count);
}
