using System.Runtime.InteropServices;
using Swarm.Lab.Processes;
using Swarm.Linux;

namespace Swarm.Lab.Network;

/// <summary>
/// Simulates the quality of links in a process of its own (`swarm lab relay`), for kernels without netem and for settings of
/// single links. It reads the frames that the nodes send to its TAP interface, holds them in a <see cref="DelayLine"/>, and
/// writes them back to the lab's bridge. It ends when the interface is deleted.
/// </summary>
public static unsafe partial class PacketRelay
{
    /// <summary>The TAP interface, which the process inherits.</summary>
    private const int Device = DetachedProcess.FirstInherited;

    /// <summary>
    /// Frames read before due ones are sent. More would delay those, fewer would ask the clock too often.
    /// </summary>
    private const int Batch = 32;

    /// <summary>Precedence over the nodes' processes (setpriority(2)), because a kernel's network does not wait for them.</summary>
    private const int Priority = -15;
    private const int BadDescriptor = 77; // EBADFD: the interface was deleted
    private const short PollIn = 1;

    /// <param name="table">File of the <see cref="RelayTable"/>.</param>
    /// <exception cref="IOException">The interface cannot be read.</exception>
    public static void Run(string table, TimeProvider time, Random random)
    {
        _ = setpriority(0, 0, Priority); // without it, packets are only less punctual
        using var links = new RelayTable(table);
        Readiness.Report();
        Carry(Device, new DelayLine((from, to) => links[from, to], random), time);
    }

    /// <summary>Carries packets until the interface is deleted.</summary>
    /// <param name="header">Ethernet header that the line expects, for an interface that has none.</param>
    internal static void Carry(int device, DelayLine line, TimeProvider time, params byte[] header)
    {
        var start = time.GetTimestamp();
        var frame = new byte[DelayLine.MaxFrame];
        header.CopyTo(frame, 0);
        Action<ReadOnlySpan<byte>> send = held => FileDescriptors.Write(device, held[header.Length..]); // what is refused is lost
        while (true)
        {
            for (var i = 0; i < Batch; i++)
            {
                var length = FileDescriptors.Read(device, frame.AsSpan(header.Length));
                if (length is -BadDescriptor)
                {
                    return;
                }

                if (length < 0)
                {
                    if (length != -LinuxError.Again)
                    {
                        throw LinuxError.Of("read from the relay's interface", -length);
                    }

                    Wait(device, line.Next - time.GetElapsedTime(start));
                    break;
                }

                line.Accept(frame.AsSpan(0, header.Length + length), time.GetElapsedTime(start));
            }

            var now = time.GetElapsedTime(start);
            while (line.Release(now, send)) { }
        }
    }

    /// <summary>
    /// Waits until the interface is readable or the time is over (ppoll(2), because poll(2) has whole milliseconds only).
    /// </summary>
    private static void Wait(int device, TimeSpan? limit)
    {
        var poll = new PollDescriptor { Descriptor = device, Events = PollIn };
        if (limit is not { } time)
        {
            _ = ppoll(&poll, 1, null, 0);
        }
        else if (time > TimeSpan.Zero)
        {
            var duration = new Duration { Seconds = (nint)(long)time.TotalSeconds, Nanoseconds = (nint)time.Ticks % 10_000_000 * 100 };
            _ = ppoll(&poll, 1, &duration, 0);
        }
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct PollDescriptor
    {
        public int Descriptor;
        public short Events;
        public short Returned;
    }

    /// <summary>struct timespec.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Duration
    {
        public nint Seconds;
        public nint Nanoseconds;
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int ppoll(PollDescriptor* descriptors, nuint count, Duration* limit, nint signals);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int setpriority(int which, uint who, int priority);
}
