using Swarm.Engine.Configuration;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Runtime;
using Swarm.Engine.Security;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>
/// Completes a validated HostConfig with Docker's defaults. Drops settings that this kernel does not support, with a
/// warning.
/// </summary>
internal static class HostConfigDefaults
{
    /// <param name="containers">Resolves the names of other containers to ids, because containers can be renamed.</param>
    public static HostConfig Apply(
        HostConfig host,
        EngineOptions options,
        CgroupLayout cgroups,
        ContainerIndex containers,
        List<string> warnings
    )
    {
        if (host.NetworkMode == "host" && host.PortBindings is { Count: > 0 })
        {
            warnings.Add("Published ports are discarded when using host network mode");
        }

        return Limits(host, cgroups, warnings) with
        {
            NetworkMode = WithId(host.NetworkMode, containers),
            PidMode = WithKnownId(host.PidMode, containers) ?? "",
            IpcMode = string.IsNullOrEmpty(host.IpcMode) ? options.Defaults.IpcMode : WithKnownId(host.IpcMode, containers),
            UTSMode = host.UTSMode ?? "",
            UsernsMode = host.UsernsMode ?? "",
            CgroupnsMode = CgroupNamespace(host, options.Defaults, cgroups),
            PidsLimit = host.PidsLimit > 0 ? host.PidsLimit : null,
            ShmSize = host.ShmSize > 0 || options.Defaults.ShmSize == 0 ? SpecWriter.ShmSize(host) : options.Defaults.ShmSize,
            LogConfig = LogOptions.Merge(host.LogConfig, options.Defaults),
            Runtime = string.IsNullOrEmpty(host.Runtime) ? options.Runtimes.DefaultName : host.Runtime,
            Ulimits = Ulimits(host.Ulimits, options.Defaults.Ulimits),
            MaskedPaths = host.MaskedPaths ?? (host.Privileged ? null : MaskedPaths.Default),
            ReadonlyPaths = host.ReadonlyPaths ?? (host.Privileged ? null : ReadonlyPaths.Default),
            ConsoleSize = host.ConsoleSize ?? [0, 0],
            RestartPolicy = host.RestartPolicy is null
                ? null
                : host.RestartPolicy with
                {
                    Name = string.IsNullOrEmpty(host.RestartPolicy.Name) ? "no" : host.RestartPolicy.Name,
                },
        };
    }

    /// <summary>Merges the container's limits with the daemon's defaults. The container's take precedence.</summary>
    private static IReadOnlyList<Ulimit>? Ulimits(IReadOnlyList<Ulimit>? own, IReadOnlyList<Ulimit> defaults) =>
        defaults.Count == 0 ? own : [.. own ?? [], .. defaults.Where(limit => own?.Any(other => other.Name == limit.Name) != true)];

    /// <summary>Drops the limits that this kernel does not support, with a warning.</summary>
    public static HostConfig Limits(HostConfig host, CgroupLayout cgroups, List<string> warnings)
    {
        if (cgroups.IsReadOnly && SpecResources.Of(host, cgroups) is not { Memory: null, Cpu: null, Pids: null, BlockIo: null })
        {
            warnings.Add("The daemon runs without root and cannot create cgroups. Resource limits have no effect.");
        }

        if (!cgroups.LimitsMemory && (host.Memory > 0 || host.MemoryReservation > 0))
        {
            warnings.Add("Your kernel does not support memory limit capabilities or the cgroup is not mounted. Limitation discarded.");
            host = host with { Memory = 0, MemorySwap = 0, MemoryReservation = 0 };
        }

        if (host is { Memory: > 0, MemorySwap: 0 } && host.Memory <= long.MaxValue / 2)
        {
            host = host with { MemorySwap = host.Memory * 2 };
        }

        if (host.Memory > 0 && host.MemorySwap != -1 && !cgroups.LimitsSwap)
        {
            warnings.Add("Your kernel does not support swap limit capabilities or the cgroup is not mounted. Memory limited without swap.");
            host = host with { MemorySwap = -1 };
        }

        if (host.MemorySwappiness == -1)
        {
            host = host with { MemorySwappiness = null };
        }
        else if (host.MemorySwappiness is not null && cgroups.Mode == CgroupMode.V2)
        {
            warnings.Add(
                "Your kernel does not support memory swappiness capabilities or the cgroup is not mounted. Memory swappiness discarded."
            );
            host = host with { MemorySwappiness = null };
        }

        if (host.OomKillDisable == true && cgroups.Mode == CgroupMode.V2)
        {
            warnings.Add("Your kernel does not support OomKillDisable. OomKillDisable discarded.");
            host = host with { OomKillDisable = null };
        }
        else if (host is { OomKillDisable: true, Memory: 0 })
        {
            warnings.Add(
                "OOM killer is disabled for the container, but no memory limit is set, this can result in the system "
                    + "running out of resources."
            );
        }

        if (host.BlkioWeight > 0 && !cgroups.WeighsBlockIo)
        {
            warnings.Add("Your kernel does not support Block I/O weight or the cgroup is not mounted. Weight discarded.");
            host = host with { BlkioWeight = 0 };
        }

        if (host.BlkioWeightDevice is { Count: > 0 } && !cgroups.WeighsBlockIo)
        {
            warnings.Add("Your kernel does not support Block I/O weight_device or the cgroup is not mounted. Weight-device discarded.");
            host = host with { BlkioWeightDevice = [] };
        }

        return host with
        {
            OomKillDisable = host.OomKillDisable ?? (cgroups.Mode == CgroupMode.V2 ? null : false),
        };
    }

    /// <summary>Returns the cgroup namespace mode. With cgroup v1, privileged containers use the host's.</summary>
    private static string CgroupNamespace(HostConfig host, ContainerDefaults defaults, CgroupLayout cgroups) =>
        !string.IsNullOrEmpty(host.CgroupnsMode) ? host.CgroupnsMode
        : host.Privileged && cgroups.Mode != CgroupMode.V2 ? "host"
        : defaults.CgroupnsMode.Length > 0 ? defaults.CgroupnsMode
        : cgroups.Mode == CgroupMode.V2 ? "private"
        : "host";

    /// <summary>Like <see cref="WithId"/>, but the container must already exist.</summary>
    private static string? WithKnownId(string? mode, ContainerIndex containers) =>
        SharedNamespaces.ContainerOf(mode) is { } name && containers.TryGet(name) is null
            ? throw EngineException.BadRequest($"No such container: {name}")
            : WithId(mode, containers);

    private static string? WithId(string? mode, ContainerIndex containers) =>
        SharedNamespaces.ContainerOf(mode) is { } name && containers.TryGet(name) is { } container ? "container:" + container.Id : mode;
}
