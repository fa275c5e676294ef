using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using static Swarm.Engine.Archives.DirectoryCalls;

namespace Swarm.Engine.Archives;

/// <summary>The holes of files: lseek(2), fallocate(2). Names only appear in error messages.</summary>
internal static partial class FileRanges
{
    private const int SEEK_DATA = 3,
        SEEK_HOLE = 4;
    private const int FALLOC_FL_KEEP_SIZE = 1,
        FALLOC_FL_PUNCH_HOLE = 2;

    /// <summary>Returns the ranges below <paramref name="size"/> that are not holes. Reserved space counts as data.</summary>
    internal static IEnumerable<(long Start, long End)> DataOf(SafeFileHandle file, long size, byte[] name)
    {
        // Databases reserve their logs with fallocate(2), which lseek(2) reports as a hole.
        if (size > 0 && (long)StatOf(file).Blocks * 512 >= size)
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

    internal static void PunchHole(SafeFileHandle file, long start, long end, byte[] name)
    {
        if (end > start)
        {
            Check(fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, start, end - start), "punch a hole into", name);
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
}
