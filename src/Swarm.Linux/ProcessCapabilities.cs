using System.Globalization;

namespace Swarm.Linux;

/// <summary>Reads the capabilities(7) that this process can pass on.</summary>
public static class ProcessCapabilities
{
    private const int SystemResource = 24; // CAP_SYS_RESOURCE

    /// <summary>
    /// Returns whether children of this process can raise hard limits and lower OOM scores. The capability counts only in the
    /// machine's own user namespace.
    /// </summary>
    public static bool CanExceedLimits() => !OwnUserNamespace.IsNested && (BoundingSet() & (1UL << SystemResource)) != 0;

    /// <summary>Returns the bounding set, in which bit n is capability n (CapBnd, proc_pid_status(5)).</summary>
    public static ulong BoundingSet()
    {
        const string prefix = "CapBnd:";
        var line = File.ReadLines("/proc/self/status").First(l => l.StartsWith(prefix, StringComparison.Ordinal));
        return ulong.Parse(line.AsSpan(prefix.Length).Trim(), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
    }
}
