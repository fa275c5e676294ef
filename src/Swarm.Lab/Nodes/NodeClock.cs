using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Swarm.Model;

namespace Swarm.Lab.Nodes;

/// <summary>
/// Changes a daemon's clock while the daemon runs. libfaketime, preloaded into the daemon, adds an offset to
/// CLOCK_REALTIME and reads the offset from a file. Timers use CLOCK_MONOTONIC, which does not change, as on a machine
/// whose clock is set.
/// </summary>
public static class NodeClock
{
    /// <summary>Large enough for a clock that was never set and shows 1970.</summary>
    public static readonly TimeSpan MaxOffset = TimeSpan.FromDays(36_500);

    private const string Library = "libfaketime.so.1";

    /// <summary>
    /// If set to 0, timed waits on CLOCK_MONOTONIC, such as those of .NET's timers, have the right duration. Otherwise
    /// they end at once, or after decades if the clock shows 1970. Versions before 0.9.10 do not support this variable.
    /// </summary>
    private const string KeepWaits = "FAKETIME_FORCE_MONOTONIC_FIX";

    /// <summary>
    /// Parses an offset from this machine's clock, such as `+3d`, `-1h` or `+90s`. `reset` means no offset.
    /// </summary>
    /// <exception cref="LabException">The text is malformed, or the offset exceeds <see cref="MaxOffset"/>.</exception>
    public static TimeSpan Parse(string text)
    {
        if (text == "reset")
        {
            return TimeSpan.Zero;
        }

        if (text is not ['+' or '-', .. var length] || DurationText.Nanoseconds(length, DurationUnits.SecondsToDays) is not { } nanoseconds)
        {
            throw new LabException($"invalid clock offset '{text}': use +3d, -1h, +10m or -30s, or reset");
        }

        var offset = TimeSpan.FromTicks((long)Math.Min(nanoseconds / TimeSpan.NanosecondsPerTick, MaxOffset.Ticks + 1));
        return Checked(text[0] == '-' ? -offset : offset);
    }

    /// <exception cref="LabException">The offset exceeds <see cref="MaxOffset"/>.</exception>
    public static TimeSpan Checked(TimeSpan offset) =>
        offset.Duration() <= MaxOffset ? offset : throw new LabException($"a clock offset can be at most {MaxOffset.TotalDays:0} days");

    public static string Text(TimeSpan offset) =>
        (offset < TimeSpan.Zero ? "-" : "+")
        + offset.Duration() switch
        {
            { TotalDays: >= 1 } days => string.Create(CultureInfo.InvariantCulture, $"{days.TotalDays:0.#}d"),
            { TotalHours: >= 1 } hours => string.Create(CultureInfo.InvariantCulture, $"{hours.TotalHours:0.#}h"),
            var rest => string.Create(CultureInfo.InvariantCulture, $"{rest.TotalSeconds:0}s"),
        };

    /// <param name="path">
    /// Program directories, as in $PATH. The library is in a `lib` directory next to one of them.
    /// </param>
    /// <exception cref="MissingSupportException">The library is not installed or too old.</exception>
    internal static string FindLibrary(string path)
    {
        var debian = (RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? "aarch64" : "x86_64") + "-linux-gnu";
        return path.Split(':', StringSplitOptions.RemoveEmptyEntries)
            .SelectMany(programs =>
                new[] { $"lib/{debian}", "lib64", "lib" }.Select(lib =>
                    Path.GetFullPath(Path.Combine(programs, "..", lib, "faketime", Library))
                )
            )
            .FirstOrDefault(file => File.Exists(file) && File.ReadAllBytes(file).AsSpan().IndexOf(Encoding.ASCII.GetBytes(KeepWaits)) >= 0)
            ?? throw new MissingSupportException(
                $"adjustable clocks require {Library} 0.9.10 or newer: install the Debian package faketime"
            );
    }

    /// <summary>
    /// Returns the environment variables for the daemon. Its shims and containers do not inherit them, because the
    /// daemon gives them a separate environment.
    /// </summary>
    internal static IReadOnlyList<string> Environment(string library, string file) =>
        [
            "LD_PRELOAD=" + library,
            "FAKETIME_TIMESTAMP_FILE=" + file,
            // Reread the file in each new second.
            "FAKETIME_CACHE_DURATION=0",
            "FAKETIME_DONT_FAKE_MONOTONIC=1",
            KeepWaits + "=0",
            "NO_FAKE_STAT=1",
        ];

    /// <summary>
    /// Writes the offset. The file is replaced atomically, because the library ends a process that reads a partial
    /// file.
    /// </summary>
    internal static void Write(string file, TimeSpan offset)
    {
        var next = file + ".next";
        File.WriteAllText(next, string.Create(CultureInfo.InvariantCulture, $"{(long)offset.TotalSeconds:+0;-0;+0}\n"));
        File.Move(next, file, overwrite: true);
    }
}
