using System.Collections.Immutable;

namespace Swarm.Engine.Security;

/// <summary>
/// Paths in /proc and /sys that are hidden from unprivileged containers (OCI `linux.maskedPaths`). They expose
/// information about the host or other containers and are not namespaced. The runtime skips paths that do not exist.
/// </summary>
internal static class MaskedPaths
{
    public static ImmutableArray<string> Default { get; } =
    [
        "/proc/asound",
        "/proc/acpi",
        "/proc/interrupts",
        "/proc/kcore",
        "/proc/keys",
        "/proc/latency_stats",
        "/proc/timer_list",
        "/proc/timer_stats",
        "/proc/sched_debug",
        "/proc/scsi",
        "/sys/firmware",
        "/sys/devices/virtual/powercap",
        .. ThrottleCounters("/sys/devices/system/cpu"),
    ];

    /// <summary>Returns the thermal throttling counters of each processor, a side channel for observing other workloads.</summary>
    /// <param name="processors">The sysfs directory of the processors.</param>
    internal static IEnumerable<string> ThrottleCounters(string processors) =>
        !Directory.Exists(processors)
            ? []
            : Directory
                .EnumerateDirectories(processors, "cpu*")
                .Select(folder => Path.Combine(folder, "thermal_throttle"))
                .Where(Directory.Exists)
                .OrderBy(path => path.Length)
                .ThenBy(path => path, StringComparer.Ordinal);
}
