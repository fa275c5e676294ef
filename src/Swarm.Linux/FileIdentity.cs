using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Swarm.Linux;

/// <summary>
/// Identifies the file that a path currently refers to, by device and inode (statx(2)). Used to detect rotated logs and
/// mount points.
/// </summary>
public readonly partial record struct FileIdentity(uint DeviceMajor, uint DeviceMinor, ulong Inode)
{
    private const int CurrentDirectory = -100,
        StatxSize = 256,
        InodeOffset = 32,
        BirthOffset = 80,
        DeviceMajorOffset = 136,
        DeviceMinorOffset = 140;
    private const uint WantInode = 0x100,
        WantBirth = 0x800;

    /// <summary>Returns <c>null</c> if the file does not exist.</summary>
    public static FileIdentity? Of(string path)
    {
        Span<byte> buffer = stackalloc byte[StatxSize];
        return Read(path, WantInode, buffer)
            ? new FileIdentity(
                MemoryMarshal.Read<uint>(buffer[DeviceMajorOffset..]),
                MemoryMarshal.Read<uint>(buffer[DeviceMinorOffset..]),
                MemoryMarshal.Read<ulong>(buffer[InodeOffset..])
            )
            : null;
    }

    /// <summary>Identifies an open file, also after it was renamed or deleted.</summary>
    public static FileIdentity? Of(SafeFileHandle file) => Of($"/proc/self/fd/{file.DangerousGetHandle()}");

    /// <summary>
    /// Returns the creation time in nanoseconds since 1970, or 0 if the file system does not record it. Programs cannot
    /// set it, so a copy of a file has a different one.
    /// </summary>
    public static long BirthOf(string path)
    {
        const long nanoseconds = 1_000_000_000;
        Span<byte> buffer = stackalloc byte[StatxSize];
        return Read(path, WantBirth, buffer) && (MemoryMarshal.Read<uint>(buffer) & WantBirth) != 0
            ? (MemoryMarshal.Read<long>(buffer[BirthOffset..]) * nanoseconds)
                + MemoryMarshal.Read<uint>(buffer[(BirthOffset + sizeof(long))..])
            : 0;
    }

    /// <summary>Returns false if the file does not exist.</summary>
    private static unsafe bool Read(string path, uint want, Span<byte> buffer)
    {
        buffer.Clear();
        fixed (byte* p = buffer)
        {
            return statx(CurrentDirectory, path, 0, want, p) == 0
                || (Marshal.GetLastPInvokeError() == LinuxError.NoEntry ? false : throw LinuxError.Last("statx " + path));
        }
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static unsafe partial int statx(int directory, string path, int flags, uint mask, byte* buffer);
}
