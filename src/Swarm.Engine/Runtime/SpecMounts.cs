using System.Globalization;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;
using Swarm.Images;

namespace Swarm.Engine.Runtime;

/// <summary>
/// Returns the mounts of a container in the order in which the runtime makes them: system mounts, the engine's files
/// and the user's mounts, with parents before children.
/// </summary>
internal static class SpecMounts
{
    /// <summary>Whether the kernel has mount_setattr(2).</summary>
    public static bool KernelHasRecursiveReadOnly { get; } = Environment.OSVersion.Version >= new Version(5, 12);

    private static readonly string[] RecursiveReadOnly = ["rro"];
    private static readonly string[] NoSuidExecDev = ["nosuid", "noexec", "nodev"];

    /// <summary>
    /// Files in /proc over which users may mount others, such as those of lxcfs that show the container's limits.
    /// </summary>
    private static readonly string[] MountableProcFiles =
    [
        "/proc/cpuinfo",
        "/proc/diskstats",
        "/proc/meminfo",
        "/proc/stat",
        "/proc/swaps",
        "/proc/uptime",
        "/proc/loadavg",
        "/proc/slabinfo",
        "/proc/net/dev",
        "/proc/sys/kernel/ns_last_pid",
        "/proc/sys/crypto/fips_enabled",
    ];

    /// <param name="initPath">Path of the init program in the container, if it has one.</param>
    /// <exception cref="EngineException">400: a mount would hide information about processes in /proc.</exception>
    public static IReadOnlyList<OciMount> Of(SpecInput input, string initPath)
    {
        if (input.Runtime.IgnoresRecursiveReadOnly && input.Container.HostConfig.Mounts?.Any(ForcesRecursion) == true)
        {
            throw EngineException.BadRequest("recursive read-only mounts (BindOptions.ReadOnlyForceRecursive) need crun 1.4 or later");
        }

        IEnumerable<OciMount> init =
            input.InitProgram.Length > 0 ? [new(initPath, "bind", input.InitProgram, ["bind", "rprivate", "ro"])] : [];
        var user = input
            .Container.Mounts.Select(ToOci)
            .Concat(init)
            .Concat(
                input.FileMounts.Select(f => new OciMount(f.Destination, "bind", f.Source, ["rbind", "rprivate", f.ReadOnly ? "ro" : "rw"]))
            )
            .GroupBy(m => m.Destination)
            .Select(g => g.First()) // the user's own mount wins over the engine's file
            .OrderBy(m => m.Destination.Count(c => c == '/'))
            .ToList();
        var taken = user.Select(m => m.Destination).ToHashSet();
        return [.. System(input).Where(m => !taken.Contains(m.Destination)), .. user];
    }

    /// <summary>
    /// Returns the propagation that the root needs for the container's mounts, or `null` if all are private. A runtime applies it to
    /// the whole mount namespace before it binds anything, and crun's default cuts all ties to the host.
    /// </summary>
    public static string? RootPropagation(ContainerRecord container)
    {
        var asked = container.Mounts.Select(mount => mount.Propagation).ToList();
        if (asked.Exists(mode => mode is "shared" or "rshared"))
        {
            return "shared";
        }

        return asked.Exists(mode => mode is "slave" or "rslave") ? "rslave" : null;
    }

    private static bool ForcesRecursion(MountRequest mount) => mount.BindOptions?.ReadOnlyForceRecursive == true;

    private static IEnumerable<OciMount> System(SpecInput input)
    {
        yield return new("/proc", "proc", "proc", NoSuidExecDev);
        yield return new("/dev", "tmpfs", "tmpfs", ["nosuid", "strictatime", "mode=755", "size=65536k"]);
        yield return new("/dev/pts", "devpts", "devpts", ["nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"]);
        var host = input.Container.HostConfig;
        var access = host.Privileged ? "rw" : "ro";
        yield return new("/sys", "sysfs", "sysfs", [.. NoSuidExecDev, access]);
        yield return new(
            "/sys/fs/cgroup",
            "cgroup",
            "cgroup",
            [.. NoSuidExecDev, host.Privileged || SecurityOptions.Parse(host.SecurityOpt).WritableCgroups ? "rw" : "ro"]
        );
        if (host.IpcMode == "host")
        {
            yield return Directory.Exists("/dev/mqueue")
                ? new("/dev/mqueue", "bind", "/dev/mqueue", ["rbind", "nosuid", "noexec", "nodev"])
                : new("/dev/mqueue", "mqueue", "mqueue", NoSuidExecDev);
            yield return new("/dev/shm", "bind", "/dev/shm", ["rbind", "nosuid", "noexec", "nodev"]);
            yield break;
        }

        yield return new("/dev/mqueue", "mqueue", "mqueue", NoSuidExecDev);
        if (host.IpcMode == "none")
        {
            yield break;
        }

        if (input.SharedMemory.Length > 0)
        {
            yield return new("/dev/shm", "bind", input.SharedMemory, ["rbind", "nosuid", "noexec", "nodev"]);
            yield break;
        }

        var size = SpecWriter.ShmSize(input.Container.HostConfig).ToString(CultureInfo.InvariantCulture);
        yield return new("/dev/shm", "tmpfs", "shm", [.. NoSuidExecDev, "mode=1777", "size=" + size]);
    }

    private static OciMount ToOci(MountPoint mount)
    {
        if (mount.Destination.StartsWith("/proc/", StringComparison.Ordinal) && !MountableProcFiles.Contains(mount.Destination))
        {
            throw EngineException.BadRequest(
                $"error mounting \"{mount.Source}\" to rootfs at \"{mount.Destination}\": it cannot be mounted because it is inside /proc"
            );
        }

        return mount.Kind == MountKind.Tmpfs
            ? new(
                mount.Destination,
                "tmpfs",
                "tmpfs",
                [.. NoSuidExecDev.Where(o => !mount.TmpfsOptions.Contains(o[2..])), .. mount.TmpfsOptions.Where(o => o != "defaults")]
            )
            : new(
                mount.Destination,
                "bind",
                mount.Source,
                [
                    mount.NonRecursive ? "bind" : "rbind",
                    mount.Propagation.Length > 0 ? mount.Propagation : "rprivate",
                    mount.ReadOnly ? "ro" : "rw",
                    // Files have no submounts, and crun 1.8 rejects the option for them.
                    .. mount.ReadOnly && !mount.ReadOnlyNonRecursive && KernelHasRecursiveReadOnly && Directory.Exists(mount.Source)
                        ? RecursiveReadOnly
                        : [],
                ]
            );
    }
}
