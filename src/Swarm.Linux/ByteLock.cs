using System.Runtime.InteropServices;

namespace Swarm.Linux;

/// <summary>
/// An exclusive lock of one byte of a file (fcntl(2), F_OFD_SETLK). So one empty file provides any number of locks. A lock
/// excludes other threads as well as other processes, and the kernel releases it when its process exits.
/// </summary>
public sealed partial class ByteLock : IDisposable
{
    private const int SetLock = 37; // F_OFD_SETLK
    private const short Exclusive = 1; // F_WRLCK
    private const int OwnerOnly = 0b110_000_000; // 0600

    private int _descriptor;

    private ByteLock(int descriptor) => _descriptor = descriptor;

    /// <summary>Returns <c>null</c> if somebody else has the lock. Creates the file if it does not exist.</summary>
    /// <exception cref="IOException">The file cannot be opened, or its file system has no locks.</exception>
    public static ByteLock? TryTake(string path, long offset)
    {
        var descriptor = FileDescriptors.Open(path, FileDescriptors.ReadWrite | FileDescriptors.Create, OwnerOnly);
        var range = new LockedRange
        {
            Type = Exclusive,
            Start = offset,
            Length = 1,
        };
        if (fcntl(descriptor, SetLock, ref range) == 0)
        {
            return new ByteLock(descriptor);
        }

        var error = Marshal.GetLastPInvokeError();
        FileDescriptors.Close(descriptor);
        if (error is not (LinuxError.Again or LinuxError.AccessDenied))
        {
            throw LinuxError.Of("lock " + path, error);
        }

        return null;
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _descriptor, -1) is >= 0 and var descriptor)
        {
            FileDescriptors.Close(descriptor);
        }
    }

    /// <summary>struct flock.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct LockedRange
    {
        public short Type;
        public short Whence;
        public long Start;
        public long Length;
        public int Pid;
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(int fd, int command, ref LockedRange range);
}
