using System.Runtime.InteropServices;
using System.Text;

namespace Swarm.Linux;

/// <summary>
/// Unix stream sockets (unix(7)) as raw descriptors, with SCM_RIGHTS. The shim does not use managed sockets.
/// </summary>
public static unsafe partial class LocalSocket
{
    private const int FamilyUnix = 1,
        Stream = 1,
        AddressSize = 110,
        PathOffset = 2,
        MaximumPath = 107;

    private const int DoNotWait = 0x40,
        NoSignal = 0x4000,
        CloseOnExecReceived = 0x40000000;

    /// <summary>
    /// Listens on a path of at most 107 bytes, which may be relative to the working directory. An existing file is
    /// replaced.
    /// </summary>
    public static int Listen(string path, int backlog)
    {
        var fd = socket(FamilyUnix, Stream | FileDescriptors.CloseOnExec | FileDescriptors.NonBlocking, 0);
        if (fd < 0)
        {
            throw LinuxError.Last("socket");
        }

        var address = stackalloc byte[AddressSize];
        new Span<byte>(address, AddressSize).Clear();
        *(ushort*)address = FamilyUnix;
        Encoding.UTF8.GetBytes(path, new Span<byte>(address + PathOffset, MaximumPath));
        FileDescriptors.Unlink(path);
        if (bind(fd, address, AddressSize) != 0 || listen(fd, backlog) != 0)
        {
            throw LinuxError.Last("listen on " + path);
        }

        return fd;
    }

    /// <summary>Connects to a path of at most 107 bytes. Returns a blocking descriptor, or the negative errno.</summary>
    public static int Connect(string path)
    {
        var fd = socket(FamilyUnix, Stream | FileDescriptors.CloseOnExec, 0);
        if (fd < 0)
        {
            return -Marshal.GetLastPInvokeError();
        }

        var address = stackalloc byte[AddressSize];
        new Span<byte>(address, AddressSize).Clear();
        *(ushort*)address = FamilyUnix;
        Encoding.UTF8.GetBytes(path, new Span<byte>(address + PathOffset, MaximumPath));
        if (connect(fd, address, AddressSize) == 0)
        {
            return fd;
        }

        var error = Marshal.GetLastPInvokeError();
        FileDescriptors.Close(fd);
        return -error;
    }

    /// <summary>Returns two connected sockets.</summary>
    public static (int First, int Second) Pair()
    {
        var ends = stackalloc int[2];
        if (socketpair(FamilyUnix, Stream | FileDescriptors.CloseOnExec, 0, ends) != 0)
        {
            throw LinuxError.Last("socketpair");
        }

        return (ends[0], ends[1]);
    }

    /// <summary>
    /// Accepts the next pending connection as a non-blocking descriptor, or returns the negative errno.
    /// </summary>
    public static int Accept(int listener)
    {
        var fd = accept4(listener, null, null, FileDescriptors.CloseOnExec | FileDescriptors.NonBlocking);
        return fd >= 0 ? fd : -Marshal.GetLastPInvokeError();
    }

    /// <summary>
    /// Sends without blocking. Returns the number of bytes accepted by the kernel, or the negative errno.
    /// </summary>
    public static int Send(int fd, ReadOnlySpan<byte> data)
    {
        fixed (byte* p = data)
        {
            var count = send(fd, p, data.Length, DoNotWait | NoSignal);
            return count >= 0 ? (int)count : -Marshal.GetLastPInvokeError();
        }
    }

    /// <summary>
    /// Returns the amount of buffer memory, in bytes, held by data that the peer has not read yet (SIOCOUTQ,
    /// tty_ioctl(2)), or 0 if unknown.
    /// </summary>
    public static int Unread(int fd)
    {
        const uint outputQueue = 0x5411;
        var count = 0;
        return ioctl(fd, outputQueue, &count) == 0 ? count : 0;
    }

    /// <summary>
    /// Returns whether the peer has closed the connection completely, not only its sending side (POLLHUP, poll(2) and
    /// unix(7)).
    /// </summary>
    public static bool IsHungUp(int fd)
    {
        const ulong hangUp = 0x10UL << 48;

        // struct pollfd: descriptor, requested events (POLLHUP is always reported), returned events.
        var descriptor = (ulong)(uint)fd;
        return poll(&descriptor, 1, 0) > 0 && (descriptor & hangUp) != 0;
    }

    /// <inheritdoc cref="IsHungUp(int)"/>
    /// <exception cref="ObjectDisposedException">The socket is disposed.</exception>
    public static bool IsHungUp(SafeHandle socket)
    {
        var held = false;
        try
        {
            socket.DangerousAddRef(ref held);
            return IsHungUp((int)socket.DangerousGetHandle());
        }
        finally
        {
            if (held)
            {
                socket.DangerousRelease();
            }
        }
    }

    /// <summary>
    /// Receives a message with one descriptor. Returns the negative errno, or -ENOENT if the message carries no
    /// descriptor.
    /// </summary>
    public static int ReceiveDescriptor(int fd)
    {
        const int controlSize = 64,
            controlHeader = 16;
        var control = stackalloc byte[controlSize];
        var payload = stackalloc byte[256];
        var vector = stackalloc nint[2];
        vector[0] = (nint)payload;
        vector[1] = 256;
        var message = new MessageHeader
        {
            Vectors = vector,
            VectorCount = 1,
            Control = control,
            ControlSize = controlSize,
        };
        if (recvmsg(fd, &message, CloseOnExecReceived) < 0)
        {
            return -Marshal.GetLastPInvokeError();
        }

        return message.ControlSize >= controlHeader + sizeof(int) ? *(int*)(control + controlHeader) : -LinuxError.NoEntry;
    }

    /// <summary>struct msghdr, see recvmsg(2).</summary>
    private struct MessageHeader
    {
        public void* Name;
        public uint NameSize;
        public nint* Vectors;
        public nuint VectorCount;
        public void* Control;
        public nuint ControlSize;
        public int Flags;
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int socket(int family, int type, int protocol);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int ioctl(int fd, nuint request, int* value);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int poll(ulong* descriptors, nuint count, int milliseconds);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int socketpair(int family, int type, int protocol, int* ends);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int connect(int fd, byte* address, uint size);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int bind(int fd, byte* address, uint size);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int listen(int fd, int backlog);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int accept4(int fd, void* address, void* size, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint send(int fd, byte* data, nint size, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint recvmsg(int fd, MessageHeader* message, int flags);
}
