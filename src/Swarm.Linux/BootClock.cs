using System.Runtime.InteropServices;

namespace Swarm.Linux;

/// <summary>
/// CLOCK_BOOTTIME of clock_gettime(2). All processes of a machine read the same time, which cannot be set. Unlike the monotonic clock
/// of .NET, it also runs while the machine is suspended.
/// </summary>
public static partial class BootClock
{
    private const int BootTime = 7,
        AbsoluteTime = 1;

    public static TimeSpan Now
    {
        get
        {
            if (clock_gettime(BootTime, out var now) != 0)
            {
                throw LinuxError.Last("clock_gettime");
            }

            return new TimeSpan((now.Seconds * TimeSpan.TicksPerSecond) + (now.Nanoseconds / TimeSpan.NanosecondsPerTick));
        }
    }

    /// <summary>Blocks until the clock shows this time, or a signal arrives.</summary>
    public static void SleepUntil(TimeSpan time)
    {
        var (seconds, ticks) = Math.DivRem(time.Ticks, TimeSpan.TicksPerSecond);
        var error = clock_nanosleep(BootTime, AbsoluteTime, new TimeSpec(seconds, ticks * TimeSpan.NanosecondsPerTick), remaining: 0);
        if (error is not (0 or LinuxError.Interrupted))
        {
            throw LinuxError.Of("clock_nanosleep", error);
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int clock_gettime(int clock, out TimeSpec time);

    [LibraryImport("libc")]
    private static partial int clock_nanosleep(int clock, int flags, in TimeSpec time, nint remaining);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeSpec(long Seconds, long Nanoseconds);
}
