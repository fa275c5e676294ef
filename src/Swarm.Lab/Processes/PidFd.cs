using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Swarm.Linux;

namespace Swarm.Lab.Processes;

/// <summary>
/// Holds a process by descriptor, so that a signal cannot reach another process that reuses its PID (pidfd_open(2),
/// pidfd_send_signal(2)).
/// </summary>
internal sealed partial class PidFd : IDisposable
{
    /// <summary>System call numbers, which are the same on every architecture since Linux 5.4 (syscalls(2)).</summary>
    private const int PidfdSendSignal = 424;
    private const int PidfdOpen = 434;
    private const short PollIn = 1;
    private const int WaitNoHang = 1;
    private const int NoSuchProcess = 3;

    private readonly SafeFileHandle _descriptor;
    private readonly int _pid;

    private PidFd(SafeFileHandle descriptor, int pid) => (_descriptor, _pid) = (descriptor, pid);

    /// <summary>Opens a process. Returns null if it has exited, even if its PID has been reused.</summary>
    public static PidFd? Open(ProcessIdentity identity)
    {
        var descriptor = (int)syscall(PidfdOpen, identity.Pid, 0, 0, 0);
        if (descriptor < 0)
        {
            return null;
        }

        var pidfd = new PidFd(new SafeFileHandle(descriptor, ownsHandle: true), identity.Pid);
        if (ProcFs.Find(identity) is not null)
        {
            return pidfd;
        }

        pidfd.Dispose();
        return null;
    }

    /// <exception cref="IOException">Signalling the process is not permitted.</exception>
    public void Signal(int signal)
    {
        if (
            syscall(PidfdSendSignal, (int)_descriptor.DangerousGetHandle(), signal, 0, 0) != 0
            && Marshal.GetLastPInvokeError() is not NoSuchProcess and var error
        )
        {
            throw new IOException($"signal {signal} to process {_pid}: {Marshal.GetPInvokeErrorMessage(error)}", error);
        }
    }

    /// <summary>
    /// Blocks until the process has exited. Returns false if this takes longer than <paramref name="limit"/>.
    /// </summary>
    public bool WaitExit(TimeSpan limit)
    {
        if (!Poll([Readable((int)_descriptor.DangerousGetHandle())], limit))
        {
            return false;
        }

        // Reap the process if it is a child of this one (as with up and kill in one test), or it would remain as a
        // zombie.
        _ = waitpid(_pid, out _, WaitNoHang);
        return true;
    }

    /// <summary>Blocks until the process has exited or a descriptor is readable, but not longer than the limit.</summary>
    public void WaitExitOrInput(int input, TimeSpan limit) =>
        Poll([Readable((int)_descriptor.DangerousGetHandle()), Readable(input)], limit);

    public void Dispose() => _descriptor.Dispose();

    private static PollDescriptor Readable(int descriptor) => new() { Descriptor = descriptor, Events = PollIn };

    private static bool Poll(Span<PollDescriptor> descriptors, TimeSpan limit)
    {
        int ready;
        do
        {
            // Signals of the .NET runtime interrupt poll, which then starts again with the full timeout.
            ready = poll(ref descriptors[0], (nuint)descriptors.Length, (int)limit.TotalMilliseconds);
        } while (ready < 0 && Marshal.GetLastPInvokeError() == LinuxError.Interrupted);

        return ready > 0;
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct PollDescriptor
    {
        public int Descriptor;
        public short Events;
        public short Returned;
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint syscall(nint number, nint a, nint b, nint c, nint d);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int poll(ref PollDescriptor descriptors, nuint count, int milliseconds);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int waitpid(int pid, out int status, int options);
}
