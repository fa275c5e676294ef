using System.Runtime.InteropServices;
using System.Text;

namespace Swarm.Linux;

/// <summary>Maps a descriptor of this process to its number in the child.</summary>
public readonly record struct ChildDescriptor(int Source, int Target);

/// <summary>
/// Starts children with specific descriptors, which System.Diagnostics.Process does not support: posix_spawn(3),
/// waitpid(2), kill(2), pidfd_open(2), prctl(2) PR_SET_CHILD_SUBREAPER. In the child, signals are unblocked and have
/// their default action; otherwise it would inherit that .NET ignores SIGPIPE.
/// </summary>
public static unsafe partial class ChildProcess
{
    private const short SetSignalMask = 0x08,
        SetSignalDefaults = 0x04,
        NewSession = 0x80;
    private const int PrctlSetChildSubreaper = 36,
        PrctlSetName = 15,
        WaitNoHang = 1,
        SystemCallPidfdSendSignal = 424,
        SystemCallPidfdOpen = 434;
    private const int LowestSafeDescriptor = 32;

    // posix_spawnattr_t has 336 bytes and posix_spawn_file_actions_t 80 in glibc, and fewer in musl; sigset_t has 128.
    private const int OpaqueSize = 512,
        SignalSetSize = 128;

    /// <summary>Starts <paramref name="path"/> with exactly the given environment and descriptors.</summary>
    /// <returns>The process ID.</returns>
    /// <exception cref="IOException">The program could not be started.</exception>
    public static int Start(
        string path,
        IReadOnlyList<string> arguments,
        IReadOnlyList<string> environment,
        ReadOnlySpan<ChildDescriptor> descriptors,
        bool newSession
    ) => Start(path, arguments, environment, descriptors, newSession, blocked: 0);

    /// <param name="blocked">The signals that stay blocked in the child, with signal 1 as the lowest bit.</param>
    public static int Start(
        string path,
        IReadOnlyList<string> arguments,
        IReadOnlyList<string> environment,
        ReadOnlySpan<ChildDescriptor> descriptors,
        bool newSession,
        ulong blocked
    )
    {
        var actions = stackalloc byte[OpaqueSize];
        var attributes = stackalloc byte[OpaqueSize];
        var signals = stackalloc byte[SignalSetSize];
        Span<int> copies = stackalloc int[descriptors.Length];
        copies.Fill(-1);
        posix_spawn_file_actions_init(actions);
        posix_spawnattr_init(attributes);
        try
        {
            for (var i = 0; i < descriptors.Length; i++)
            {
                // An earlier dup2 could overwrite a source that is also a target number, so move all low sources out of
                // the way.
                var source = descriptors[i].Source;
                if (source < LowestSafeDescriptor)
                {
                    source = copies[i] = FileDescriptors.Duplicate(source, LowestSafeDescriptor);
                }

                posix_spawn_file_actions_adddup2(actions, source, descriptors[i].Target);
            }

            sigemptyset(signals);
            *(ulong*)signals = blocked;
            posix_spawnattr_setsigmask(attributes, signals);
            sigfillset(signals);
            posix_spawnattr_setsigdefault(attributes, signals);
            posix_spawnattr_setflags(attributes, (short)(SetSignalMask | SetSignalDefaults | (newSession ? NewSession : 0)));

            using var argv = new StringVector(arguments);
            using var envp = new StringVector(environment);
            int pid;
            var error = posix_spawn(&pid, path, actions, attributes, argv.Pointer, envp.Pointer);
            return error == 0 ? pid : throw LinuxError.Of("cannot start " + path, error);
        }
        finally
        {
            posix_spawn_file_actions_destroy(actions);
            posix_spawnattr_destroy(attributes);
            foreach (var copy in copies)
            {
                if (copy >= 0)
                {
                    FileDescriptors.Close(copy);
                }
            }
        }
    }

    /// <summary>Like <see cref="Start"/>, with /dev/null as standard input, output and error.</summary>
    public static int StartWithoutStreams(string path, IReadOnlyList<string> arguments, IReadOnlyList<string> environment, bool newSession)
    {
        var nothing = FileDescriptors.Open("/dev/null", FileDescriptors.ReadWrite);
        try
        {
            return Start(path, arguments, environment, [new(nothing, 0), new(nothing, 1), new(nothing, 2)], newSession);
        }
        finally
        {
            FileDescriptors.Close(nothing);
        }
    }

    /// <summary>
    /// Waits until the child <paramref name="pid"/> has exited and reaps it. Returns <c>null</c> if it is not, or no
    /// longer, a child of this process.
    /// </summary>
    public static WaitStatus? Wait(int pid)
    {
        int status,
            result;
        do
        {
            result = waitpid(pid, &status, 0);
        } while (result < 0 && Marshal.GetLastPInvokeError() == LinuxError.Interrupted);

        return result == pid ? new WaitStatus(status) : null;
    }

    /// <summary>
    /// Returns without blocking whether the child has exited, in which case it is reaped, or is not a child of this
    /// process.
    /// </summary>
    public static bool HasEnded(int pid)
    {
        int status;
        return waitpid(pid, &status, WaitNoHang) != 0;
    }

    /// <summary>Reaps one exited child without blocking, or returns <c>null</c> if there is none.</summary>
    public static (int Pid, WaitStatus Status)? ReapAny()
    {
        int status;
        var pid = waitpid(-1, &status, WaitNoHang);
        return pid > 0 ? (pid, new WaitStatus(status)) : null;
    }

    /// <summary>Kills and reaps all children, including those that a subreaper inherits meanwhile.</summary>
    /// <param name="milliseconds">How long to wait for each. One that the kernel holds for longer is left behind, with the rest.</param>
    public static void EndAll(int milliseconds)
    {
        const int killSignal = 9;
        int status;
        while (true)
        {
            var reaped = waitpid(-1, &status, WaitNoHang);
            if (reaped > 0)
            {
                continue;
            }

            if (reaped < 0 || FindChild() is not { } child)
            {
                return;
            }

            var descriptor = OpenPidfd(child);
            Signal(child, killSignal);
            var hasEnded = descriptor >= 0 && FileDescriptors.WaitUntilReadable(descriptor, milliseconds);
            FileDescriptors.Close(descriptor);
            if (!hasEnded)
            {
                return;
            }
        }
    }

    /// <summary>Returns a child, which may have exited, without reaping it: waitid(2) with WNOWAIT fails for other processes.</summary>
    private static int? FindChild()
    {
        const int byPid = 1,
            exitedNoWait = 0x4 | 0x1000000 | WaitNoHang,
            signalInfoSize = 128;
        var info = stackalloc byte[signalInfoSize];
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            if (int.TryParse(Path.GetFileName(folder.AsSpan()), out var pid) && waitid(byPid, pid, info, exitedNoWait) == 0)
            {
                return pid;
            }
        }

        return null;
    }

    /// <summary>
    /// Sends a signal. Returns false if the process does not exist. Signal 0 only checks for existence.
    /// </summary>
    public static bool Signal(int pid, int signal) => kill(pid, signal) == 0;

    /// <summary>Returns a descriptor that becomes readable when the process exits, or the negative errno.</summary>
    public static int OpenPidfd(int pid)
    {
        var fd = (int)syscall(SystemCallPidfdOpen, pid, 0);
        return fd >= 0 ? fd : -Marshal.GetLastPInvokeError();
    }

    /// <summary>Sends a signal through a descriptor of <see cref="OpenPidfd"/>. Returns false if the process has ended.</summary>
    public static bool SignalThrough(int pidfd, int signal) => syscall(SystemCallPidfdSendSignal, pidfd, signal, 0, 0) == 0;

    /// <summary>Returns the session of a process that has not been reaped, or -1: getsid(2).</summary>
    [LibraryImport("libc", EntryPoint = "getsid")]
    public static partial int SessionOf(int pid);

    /// <summary>Makes orphaned descendants children of this process instead of init's.</summary>
    public static void BecomeSubreaper()
    {
        if (prctl(PrctlSetChildSubreaper, 1, 0, 0, 0) != 0)
        {
            throw LinuxError.Last("prctl(PR_SET_CHILD_SUBREAPER)");
        }
    }

    /// <summary>
    /// Sets the name that ps(1) and top(1) show for this thread, and for the process if it is the main thread: prctl(2)
    /// PR_SET_NAME. Truncated to 15 bytes.
    /// </summary>
    public static void SetName(string name)
    {
        fixed (byte* text = Encoding.UTF8.GetBytes(name + '\0'))
        {
            if (prctl(PrctlSetName, (nuint)text, 0, 0, 0) != 0)
            {
                throw LinuxError.Last("prctl(PR_SET_NAME)");
            }
        }
    }

    /// <summary>Replaces this process with a command: execve(2). Returns only if that fails, with the reason.</summary>
    public static string Replace(IReadOnlyList<string> command)
    {
        // .NET ignores SIGPIPE, and ignored signals stay ignored.
        RestoreDefault(Linux.Signal.BrokenPipe);
        var variables = Environment.GetEnvironmentVariables().Cast<System.Collections.DictionaryEntry>();
        using var argv = new StringVector(command);
        using var envp = new StringVector([.. variables.Select(variable => $"{variable.Key}={variable.Value}")]);
        _ = execve(command[0], argv.Pointer, envp.Pointer);
        var reason = Marshal.GetLastPInvokeErrorMessage();
        Ignore(Linux.Signal.BrokenPipe);
        return reason;
    }

    /// <summary>Ignores a signal: signal(2) with SIG_IGN.</summary>
    public static void Ignore(int signalNumber) => signal(signalNumber, 1);

    /// <summary>
    /// Restores a signal's default action: signal(2) with SIG_DFL. Shells start background jobs with SIGINT ignored,
    /// and .NET does not receive ignored signals.
    /// </summary>
    public static void RestoreDefault(int signalNumber) => signal(signalNumber, 0);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int posix_spawn(int* pid, string path, byte* actions, byte* attributes, byte** argv, byte** envp);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int execve(string path, byte** argv, byte** envp);

    [LibraryImport("libc")]
    private static partial int posix_spawn_file_actions_init(byte* actions);

    [LibraryImport("libc")]
    private static partial int posix_spawn_file_actions_destroy(byte* actions);

    [LibraryImport("libc")]
    private static partial int posix_spawn_file_actions_adddup2(byte* actions, int fd, int target);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_init(byte* attributes);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_destroy(byte* attributes);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_setflags(byte* attributes, short flags);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_setsigmask(byte* attributes, byte* signals);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_setsigdefault(byte* attributes, byte* signals);

    [LibraryImport("libc")]
    private static partial int sigemptyset(byte* signals);

    [LibraryImport("libc")]
    private static partial int sigfillset(byte* signals);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int waitpid(int pid, int* status, int options);

    [LibraryImport("libc")]
    private static partial int waitid(int kind, int id, byte* info, int options);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int kill(int pid, int signal);

    [LibraryImport("libc")]
    private static partial nint signal(int signal, nint handler);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int prctl(int option, nuint a, nuint b, nuint c, nuint d);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint syscall(nint number, nint a, nint b);

    [LibraryImport("libc")]
    private static partial nint syscall(nint number, nint a, nint b, nint c, nint d);

    /// <summary>A null-terminated char*[] in native memory.</summary>
    private readonly ref struct StringVector : IDisposable
    {
        private readonly int _count;

        public StringVector(IReadOnlyList<string> strings)
        {
            _count = strings.Count;
            Pointer = (byte**)NativeMemory.AllocZeroed((nuint)(_count + 1), (nuint)sizeof(byte*));
            for (var i = 0; i < _count; i++)
            {
                var length = Encoding.UTF8.GetByteCount(strings[i]);
                Pointer[i] = (byte*)NativeMemory.AllocZeroed((nuint)length + 1);
                Encoding.UTF8.GetBytes(strings[i], new Span<byte>(Pointer[i], length));
            }
        }

        public byte** Pointer { get; }

        public void Dispose()
        {
            for (var i = 0; i < _count; i++)
            {
                NativeMemory.Free(Pointer[i]);
            }

            NativeMemory.Free(Pointer);
        }
    }
}

/// <summary>The status returned by waitpid(2).</summary>
public readonly record struct WaitStatus(int Value)
{
    /// <summary>The signal that killed the process, or 0 if it exited.</summary>
    public int Signal => Value & 0x7f;

    /// <summary>The exit code as a shell reports it: 128 plus the signal number if the process was killed.</summary>
    public int ExitCode => Signal == 0 ? (Value >> 8) & 0xff : 128 + Signal;
}
