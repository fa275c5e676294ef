using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Images.Archives;

/// <summary>
/// The system calls on an open file. <see cref="DirectoryCalls"/> opens it. Names only appear in error messages.
/// </summary>
public static unsafe partial class FileCalls
{
    public static void Write(SafeFileHandle file, ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> name)
    {
        fixed (byte* start = bytes)
        {
            for (var at = 0; at < bytes.Length; )
            {
                var written = write(file, start + at, bytes.Length - at);
                if (written < 0)
                {
                    throw Failure("write", name);
                }

                at += (int)written;
            }
        }
    }

    /// <summary>Returns the number of bytes read; 0 at the end of the file.</summary>
    public static int Read(SafeFileHandle file, Span<byte> bytes, ReadOnlySpan<byte> name)
    {
        fixed (byte* start = bytes)
        {
            var length = read(file, start, bytes.Length);
            return length >= 0 ? (int)length : throw Failure("read", name);
        }
    }

    /// <summary>Moves the file offset forward to leave a hole (lseek(2)). Returns the new offset.</summary>
    public static long Skip(SafeFileHandle file, long bytes, ReadOnlySpan<byte> name)
    {
        const int current = 1;
        var position = lseek(file, bytes, current);
        return position >= 0 ? position : throw Failure("seek", name);
    }

    public static void MoveTo(SafeFileHandle file, long position, ReadOnlySpan<byte> name)
    {
        const int start = 0;
        if (lseek(file, position, start) < 0)
        {
            throw Failure("seek", name);
        }
    }

    public static void SetLength(SafeFileHandle file, long length, ReadOnlySpan<byte> name) =>
        Check(ftruncate(file, length), "truncate", name);

    public static void ChangeOwner(SafeFileHandle file, uint uid, uint gid, ReadOnlySpan<byte> name) =>
        Check(fchown(file, uid, gid), "chown", name);

    public static void ChangeMode(SafeFileHandle file, int mode, ReadOnlySpan<byte> name) => Check(fchmod(file, (uint)mode), "chmod", name);

    public static void SetTime(SafeFileHandle file, TarTime time, ReadOnlySpan<byte> name)
    {
        var times = stackalloc long[4] { time.Seconds, time.Nanoseconds, time.Seconds, time.Nanoseconds };
        Check(futimens(file, times), "utime", name);
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint write(SafeFileHandle file, byte* bytes, nint count);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint read(SafeFileHandle file, byte* bytes, nint count);

    [LibraryImport("libc", SetLastError = true)]
    private static partial long lseek(SafeFileHandle file, long offset, int whence);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int ftruncate(SafeFileHandle file, long length);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fchown(SafeFileHandle file, uint uid, uint gid);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fchmod(SafeFileHandle file, uint mode);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int futimens(SafeFileHandle file, long* times);
}
