using System.Runtime.InteropServices;

namespace Swarm.Linux;

/// <summary>Wraps epoll(7) in level-triggered mode, keyed by descriptor. Not thread-safe.</summary>
public sealed unsafe partial class Epoll : IDisposable
{
    public const uint In = 0x1,
        Priority = 0x2,
        Out = 0x4,
        Error = 0x8,
        HangUp = 0x10;
    private const int AddOperation = 1,
        DeleteOperation = 2,
        ModifyOperation = 3;
    private readonly Dictionary<int, uint> _watched = [];
    private readonly int _fd;

    public Epoll()
    {
        _fd = epoll_create1(FileDescriptors.CloseOnExec);
        if (_fd < 0)
        {
            throw LinuxError.Last("epoll_create1");
        }
    }

    /// <summary>
    /// Waits for exactly these events on <paramref name="fd"/> from now on. Without events the descriptor is removed,
    /// because a hang-up cannot be masked.
    /// </summary>
    /// <param name="fd">Ignored if negative.</param>
    public void Watch(int fd, uint events)
    {
        var watched = _watched.GetValueOrDefault(fd);
        if (fd < 0 || events == watched)
        {
            return;
        }

        if (events == 0)
        {
            Forget(fd);
            return;
        }

        Control(watched == 0 ? AddOperation : ModifyOperation, fd, events);
        _watched[fd] = events;
    }

    /// <summary>Removes a descriptor. Must be called before it is closed.</summary>
    public void Forget(int fd)
    {
        if (_watched.Remove(fd))
        {
            _ = epoll_ctl(_fd, DeleteOperation, fd, null);
        }
    }

    /// <summary>
    /// Waits at most <paramref name="milliseconds"/> (-1 for no limit) and returns the number of events written to
    /// <paramref name="ready"/>.
    /// </summary>
    public int Wait(Span<Event> ready, int milliseconds)
    {
        var abi = KernelAbi.Current;
        var events = stackalloc byte[ready.Length * abi.EpollEventSize];
        var count = epoll_wait(_fd, events, ready.Length, milliseconds);
        if (count < 0 && Marshal.GetLastPInvokeError() != LinuxError.Interrupted)
        {
            throw LinuxError.Last("epoll_wait");
        }

        for (var i = 0; i < count; i++)
        {
            var entry = events + (i * abi.EpollEventSize);
            ready[i] = new Event { Events = *(uint*)entry, Data = *(long*)(entry + abi.EpollDataOffset) };
        }

        return Math.Max(count, 0);
    }

    /// <summary>Returns whether it watches a file. One that was closed stays until no process has it open (epoll(7)).</summary>
    public bool WatchesAny() => File.ReadAllText($"/proc/self/fdinfo/{_fd}").Contains("tfd:", StringComparison.Ordinal);

    public void Dispose() => FileDescriptors.Close(_fd);

    private void Control(int operation, int fd, uint events)
    {
        var entry = stackalloc byte[KernelAbi.Current.EpollEventSize];
        *(uint*)entry = events;
        *(long*)(entry + KernelAbi.Current.EpollDataOffset) = fd;
        if (epoll_ctl(_fd, operation, fd, entry) != 0)
        {
            throw LinuxError.Last("epoll_ctl");
        }
    }

    /// <summary>The fields of struct epoll_event, whose layout is in <see cref="KernelAbi"/>.</summary>
    public struct Event
    {
        public uint Events;
        public long Data;
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int epoll_create1(int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int epoll_ctl(int epoll, int operation, int fd, byte* entry);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int epoll_wait(int epoll, byte* events, int count, int timeout);
}
