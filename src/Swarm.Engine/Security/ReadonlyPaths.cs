using System.Collections.Immutable;

namespace Swarm.Engine.Security;

/// <summary>
/// Paths in /proc that are read-only in unprivileged containers (OCI `linux.readonlyPaths`), because writing to them
/// affects the host.
/// </summary>
internal static class ReadonlyPaths
{
    public static ImmutableArray<string> Default { get; } = ["/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"];
}
