using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Swarm.Linux;

/// <summary>Reads the mount flags of the file system that contains a file: fstatvfs(3).</summary>
public static unsafe partial class MountFlags
{
    // struct statvfs on 64-bit Linux: nine words, then f_flag.
    private const int Size = 128,
        FlagWord = 9;
    private const ulong ReadOnlyFlag = 1;

    /// <summary>Returns whether the file's mount is read-only.</summary>
    public static bool IsReadOnly(SafeFileHandle file)
    {
        var buffer = stackalloc ulong[Size / sizeof(ulong)];
        return fstatvfs(file, buffer) == 0 ? (buffer[FlagWord] & ReadOnlyFlag) != 0 : throw LinuxError.Last("fstatvfs");
    }

    /// <summary>
    /// Returns the flags nosuid, nodev and noexec of a path's mount, which have the same bits in mount(2). A remount must repeat
    /// them, because a user namespace may not clear them (mount_namespaces(7)).
    /// </summary>
    internal static nuint Restrictions(string path)
    {
        const ulong restrictions = 2 | 4 | 8;
        var buffer = stackalloc ulong[Size / sizeof(ulong)];
        if (statvfs(path, buffer) != 0)
        {
            throw LinuxError.Last("statvfs " + path);
        }

        return (nuint)(buffer[FlagWord] & restrictions);
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statvfs(string path, ulong* buffer);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fstatvfs(SafeFileHandle file, ulong* buffer);
}
