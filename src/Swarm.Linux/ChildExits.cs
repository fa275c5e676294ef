using System.Runtime.InteropServices;

namespace Swarm.Linux;

/// <summary>
/// A descriptor that becomes readable when any child exits: signalfd(2) for SIGCHLD. All threads must block that signal, including the
/// runtime's own, so the parent starts this process with <see cref="Mask"/>.
/// </summary>
public sealed partial class ChildExits : IDisposable
{
    public const ulong Mask = 1UL << (ChildSignal - 1);
    private const int ChildSignal = 17,
        SignalSetWords = 16,
        SignalInfoSize = 128;

    public ChildExits()
    {
        var signals = new ulong[SignalSetWords];
        signals[0] = Mask;
        Descriptor = signalfd(-1, signals, FileDescriptors.CloseOnExec);
        if (Descriptor < 0)
        {
            throw LinuxError.Last("signalfd");
        }

        FileDescriptors.SetNonBlocking(Descriptor);
    }

    public int Descriptor { get; }

    /// <summary>Call it before reaping, because one signal can stand for several exits.</summary>
    public void Reset() => FileDescriptors.Read(Descriptor, stackalloc byte[SignalInfoSize]);

    public void Dispose() => FileDescriptors.Close(Descriptor);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int signalfd(int descriptor, ReadOnlySpan<ulong> signals, int flags);
}
