using System.Runtime.InteropServices;

namespace Swarm.Linux;

/// <summary>
/// Works with raw descriptors, for the shim's event loop and for passing descriptors to children: open(2), pipe2(2),
/// read(2), write(2), fcntl(2). Results are those of the kernel; a negative result is the negated errno.
/// </summary>
public static partial class FileDescriptors
{
    public const int ReadOnly = 0,
        WriteOnly = 1,
        ReadWrite = 2;
    public const int Create = 0x40,
        Truncate = 0x200,
        Append = 0x400,
        NonBlocking = 0x800,
        CloseOnExec = 0x80000,
        PathOnly = 0x200000;

    public static readonly int Directory = KernelAbi.Current.OpenDirectory;

    /// <summary>O_TMPFILE: creates an unnamed file in the opened directory.</summary>
    public static readonly int Unnamed = KernelAbi.Current.OpenUnnamed;
    private const int WriteAccess = 2;
    private const int DuplicateCloseOnExec = 1030,
        GetFlags = 3,
        SetFlags = 4;

    public static (int Read, int Write) Pipe(int flags = CloseOnExec)
    {
        Span<int> ends = stackalloc int[2];
        if (pipe2(ref MemoryMarshal.GetReference(ends), flags) != 0)
        {
            throw LinuxError.Last("pipe2");
        }

        return (ends[0], ends[1]);
    }

    /// <exception cref="IOException">The file cannot be opened.</exception>
    public static int Open(string path, int flags, int mode = 0)
    {
        var fd = open(path, flags | CloseOnExec, mode);
        return fd >= 0 ? fd : throw LinuxError.Last("open " + path);
    }

    /// <summary>Opens a file for reading, and leaves it open across execve(2).</summary>
    public static int OpenInherited(string path)
    {
        var fd = open(path, ReadOnly, 0);
        return fd >= 0 ? fd : throw LinuxError.Last("open " + path);
    }

    /// <summary>Returns the number of bytes read, 0 at the end of the file, or the negative errno.</summary>
    public static unsafe int Read(int fd, Span<byte> buffer)
    {
        fixed (byte* p = buffer)
        {
            var count = read(fd, p, buffer.Length);
            return count >= 0 ? (int)count : -Marshal.GetLastPInvokeError();
        }
    }

    /// <summary>
    /// Returns the number of bytes available in a pipe, socket or terminal (ioctl(2) FIONREAD), or 0 if there are none
    /// or it is unknown.
    /// </summary>
    public static int Available(int fd)
    {
        const nuint bytesToRead = 0x541B;
        var count = 0;
        return ioctl(fd, bytesToRead, ref count) == 0 ? count : 0;
    }

    /// <summary>Returns the number of bytes written, or the negative errno.</summary>
    public static unsafe int Write(int fd, ReadOnlySpan<byte> buffer)
    {
        fixed (byte* p = buffer)
        {
            var count = write(fd, p, buffer.Length);
            return count >= 0 ? (int)count : -Marshal.GetLastPInvokeError();
        }
    }

    /// <summary>Waits until a non-blocking descriptor accepts data, or has failed (poll(2)).</summary>
    public static unsafe void WaitUntilWritable(int fd)
    {
        // struct pollfd: descriptor, requested events, returned events.
        const ulong writable = 0x4UL << 32;
        var descriptor = (uint)fd | writable;
        _ = poll(&descriptor, 1, -1);
    }

    /// <summary>Returns whether the descriptor became readable within the time (poll(2)).</summary>
    public static unsafe bool WaitUntilReadable(int fd, int milliseconds)
    {
        const ulong readable = 0x1UL << 32;
        var descriptor = (uint)fd | readable;
        int ready;
        do
        {
            ready = poll(&descriptor, 1, milliseconds);
        } while (ready < 0 && Marshal.GetLastPInvokeError() == LinuxError.Interrupted);

        return ready > 0;
    }

    public static void Close(int fd) => _ = close(fd);

    /// <summary>
    /// Duplicates a descriptor to a number of at least <paramref name="lowest"/>, with close-on-exec set.
    /// </summary>
    public static int Duplicate(int fd, int lowest)
    {
        var copy = fcntl(fd, DuplicateCloseOnExec, lowest);
        return copy >= 0 ? copy : throw LinuxError.Last("fcntl");
    }

    /// <summary>Sets close-on-exec, so that children do not inherit <paramref name="fd"/>.</summary>
    public static void SetCloseOnExec(int fd)
    {
        const int setDescriptorFlags = 2,
            closeOnExec = 1;
        if (fcntl(fd, setDescriptorFlags, closeOnExec) < 0)
        {
            throw LinuxError.Last("fcntl");
        }
    }

    /// <summary>
    /// Returns whether this process got the descriptor from its parent. If the parent closed a standard stream, the runtime reuses
    /// the number for a file of its own, such as /dev/urandom. That file has close-on-exec, which no inherited one can have.
    /// </summary>
    public static bool IsInherited(int fd)
    {
        const int getDescriptorFlags = 1;
        return fcntl(fd, getDescriptorFlags, 0) == 0;
    }

    /// <summary>Makes <paramref name="target"/> a duplicate of <paramref name="source"/>: dup2(2).</summary>
    public static void Replace(int target, int source)
    {
        if (dup2(source, target) < 0)
        {
            throw LinuxError.Last("dup2");
        }
    }

    public static void SetNonBlocking(int fd)
    {
        if (fcntl(fd, SetFlags, fcntl(fd, GetFlags, 0) | NonBlocking) < 0)
        {
            throw LinuxError.Last("fcntl");
        }
    }

    /// <summary>Calls fsync(2).</summary>
    public static bool Sync(int fd) => fsync(fd) == 0;

    /// <summary>Returns whether a file exists and this process may write to it (access(2)).</summary>
    public static bool IsWritable(string path) => access(path, WriteAccess) == 0;

    public static bool Rename(string from, string to) => rename(from, to) == 0;

    /// <summary>Removes an empty directory (rmdir(2)). Returns 0 or the negative errno.</summary>
    public static int RemoveDirectory(string path) => rmdir(path) == 0 ? 0 : -Marshal.GetLastPInvokeError();

    public static void Unlink(string path) => _ = unlink(path);

    public static void ChangeDirectory(string path)
    {
        if (chdir(path) != 0)
        {
            throw LinuxError.Last("chdir " + path);
        }
    }

    /// <summary>Creates a counter that is readable while it is not zero (eventfd(2)).</summary>
    public static int EventCounter()
    {
        var fd = eventfd(0, CloseOnExec | NonBlocking);
        return fd >= 0 ? fd : throw LinuxError.Last("eventfd");
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int eventfd(uint initial, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static unsafe partial int poll(ulong* descriptors, nuint count, int milliseconds);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int pipe2(ref int ends, int flags);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags, int mode);

    [LibraryImport("libc", SetLastError = true)]
    private static unsafe partial nint read(int fd, byte* buffer, nint count);

    [LibraryImport("libc", SetLastError = true)]
    private static unsafe partial nint write(int fd, byte* buffer, nint count);

    [LibraryImport("libc")]
    private static partial int close(int fd);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(int fd, int command, nint argument);

    [LibraryImport("libc")]
    private static partial int ioctl(int fd, nuint request, ref int argument);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int dup2(int source, int target);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fsync(int fd);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int rename(string from, string to);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int unlink(string path);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int rmdir(string path);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int chdir(string path);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int access(string path, int mode);
}
