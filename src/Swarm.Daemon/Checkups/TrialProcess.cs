using System.Globalization;
using Swarm.Engine.Configuration;
using Swarm.Engine.Runtime;
using Swarm.Linux;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Checkups;

/// <summary>Judges what the kernel says about the process of a <see cref="TrialContainer"/>: proc(5), cgroups(7).</summary>
/// <param name="folder">The process's folder in /proc.</param>
internal sealed class TrialProcess(string folder, CgroupLayout cgroups)
{
    public const long MemoryBytes = 64 << 20,
        NanoCpus = 1_000_000_000,
        Processes = 32;

    /// <summary>Microseconds in each period of the default length.</summary>
    private const long CpuQuota = NanoCpus / 10_000;

    public Finding Mounts()
    {
        const string topic = "container";
        var isOverlay = File.ReadLines(folder + "/mounts").Any(line => line.Split(' ') is [_, "/", "overlay" or "fuse.fuse-overlayfs", ..]);
        if (!isOverlay)
        {
            return Finding.Failure(topic, "the root of a trial container is not its own file system", "use crun or runc as the runtime");
        }

        File.WriteAllText(folder + "/root/trial", topic);
        return Finding.Ok(topic, "a trial container runs on its own, writable root");
    }

    /// <summary>Counts the filters, because a daemon that runs in a container passes its own on.</summary>
    public Finding Filter(ContainerDefaults defaults)
    {
        const string topic = "seccomp";
        if (Filters(folder) > Filters("/proc/self"))
        {
            return Finding.Ok(topic, "filters the system calls of a trial container");
        }

        return defaults.SeccompProfile == "unconfined"
            ? Finding.Warning(topic, "is switched off for all containers", "remove seccomp-profile from the daemon's configuration")
            : Finding.Failure(topic, "a trial container has no filter", "install a runtime that was built with seccomp");
    }

    public Finding Limits()
    {
        const string topic = "limits";
        if (cgroups.IsReadOnly)
        {
            return Finding.Warning(topic, "have no effect, because the daemon cannot create cgroups", "run the daemon or the lab as root");
        }

        var isUnified = cgroups.Mode == CgroupMode.V2;
        (string Controller, string File, long Value)[] wanted =
        [
            ("memory", isUnified ? "memory.max" : "memory.limit_in_bytes", MemoryBytes),
            ("cpu", isUnified ? "cpu.max" : "cpu.cfs_quota_us", CpuQuota),
            ("pids", "pids.max", Processes),
        ];
        var absent = wanted.Where(limit => Read(limit.Controller, limit.File) != limit.Value).Select(limit => limit.Controller).ToList();
        return absent.Count == 0
            ? Finding.Ok(topic, "memory, CPU and process limits are enforced in a trial container")
            : Finding.Failure(
                topic,
                $"not enforced in a trial container: {string.Join(", ", absent)}",
                "enable these cgroup controllers, and let the runtime manage cgroups"
            );
    }

    private static int Filters(string process)
    {
        const string name = "Seccomp_filters:";
        var line = File.ReadLines(process + "/status").FirstOrDefault(line => line.StartsWith(name, StringComparison.Ordinal));
        return line is null ? 0 : int.Parse(line.AsSpan(name.Length), CultureInfo.InvariantCulture);
    }

    /// <summary>Returns the first number in a file of the cgroup that the process really is in, or `null`.</summary>
    private long? Read(string controller, string file)
    {
        var hierarchy = cgroups.Mode == CgroupMode.V2 ? "" : controller;
        var membership = File.ReadLines(folder + "/cgroup")
            .Select(line => line.Split(':', 3))
            .FirstOrDefault(fields => fields[1].Split(',').Contains(hierarchy));
        var text = membership is null ? null : OptionalFile.Text($"{cgroups.FolderOf(controller, membership[2])}/{file}");
        return long.TryParse(text?.Split(' ')[0], CultureInfo.InvariantCulture, out var number) ? number : null;
    }
}
