using System.Collections.Immutable;
using Swarm.Engine.Configuration;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Devices;
using Swarm.Engine.Records;
using Swarm.Engine.Security;
using Swarm.Images;
using Swarm.Images.UserNamespaces;
using Swarm.Linux;

namespace Swarm.Engine.Runtime;

/// <summary>The input for the OCI configuration of a run.</summary>
/// <param name="Rootfs">Path of the mounted root.</param>
/// <param name="NetworkNamespace">Path of the network namespace to join; empty for the host's.</param>
/// <param name="FileMounts">Files that the engine provides, such as hosts, hostname and resolv.conf: destination,
/// source, read-only.</param>
internal sealed record SpecInput(
    ContainerRecord Container,
    string Rootfs,
    string Hostname,
    string NetworkNamespace,
    ImmutableArray<(string Destination, string Source, bool ReadOnly)> FileMounts
)
{
    /// <summary>Path of the user namespace to join; empty for the host's.</summary>
    public string UserNamespace { get; init; } = "";

    /// <summary>Whether the network namespace belongs to another container, which has already configured it.</summary>
    public bool JoinsNetwork { get; init; }

    /// <summary>Path of another container's namespace to join; empty for a private one or the host's.</summary>
    public string PidNamespace { get; init; } = "";

    /// <inheritdoc cref="PidNamespace"/>
    public string IpcNamespace { get; init; } = "";

    /// <summary>Host folder to mount as /dev/shm; empty for a private tmpfs.</summary>
    public string SharedMemory { get; init; } = "";

    /// <summary>Host path of the init program that runs as pid 1 and starts the command; empty for none.</summary>
    public string InitProgram { get; init; } = "";

    /// <summary>A loaded AppArmor profile or "unconfined"; `null` where AppArmor is not used.</summary>
    internal string? AppArmorProfile { get; init; }

    /// <summary>The runtime that will read the configuration.</summary>
    internal RuntimeRelease Runtime { get; init; } = RuntimeRelease.Unknown;
}

/// <summary>Writes the OCI configuration of a container.</summary>
internal sealed class SpecWriter(EngineOptions options, CgroupLayout cgroups, SeccompCache seccomp)
{
    private const long DefaultShmSize = 64 << 20;
    private const string InitPath = "/sbin/docker-init";
    private const string DefaultPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    private readonly ulong _bounding = ProcessCapabilities.BoundingSet();
    private readonly SpecLimits _limits = new(ProcessCapabilities.CanExceedLimits());

    internal AppArmorProfiles AppArmor { get; } = new(AppArmorHost.Detect(), options.ExecRoot);

    /// <summary>Capabilities of privileged containers and execs.</summary>
    internal IReadOnlyList<string> AllCapabilities => [.. CapabilitySet.Of(["ALL"], null, _bounding)];

    /// <summary>
    /// Returns the path of a container's cgroup from the root of each hierarchy. A parent such as "../.." cannot leave
    /// it.
    /// </summary>
    public string CgroupPath(ContainerRecord container) =>
        Path.GetFullPath(
            Path.Combine(
                string.IsNullOrEmpty(container.HostConfig.CgroupParent) ? options.CgroupParent : container.HostConfig.CgroupParent,
                container.Id
            ),
            "/"
        );

    /// <returns>The configuration, and the cache key of the seccomp filter if the runtime has to compile one.</returns>
    /// <exception cref="EngineException">400: a user or group is unknown; 500: a device does not exist.</exception>
    public (OciSpec Spec, string? UncompiledSeccomp) Write(SpecInput input)
    {
        var container = input.Container;
        var host = container.HostConfig;
        var capabilities = CapabilitySet.Of(host.Privileged ? ["ALL"] : host.CapAdd, host.Privileged ? null : host.CapDrop, _bounding);
        var security = SecurityOptions.Parse(host.SecurityOpt, options.Defaults);
        var filter =
            host.Privileged && security.Seccomp == options.Defaults.SeccompProfile || security.Seccomp == SecurityOptions.Unconfined
                ? default
            : security.Seccomp.Length > 0 ? seccomp.Get(SeccompFile.Parse(security.Seccomp, capabilities))
            : seccomp.Get(capabilities);
        var annotations = new Dictionary<string, string>(host.Annotations ?? []);
        var compiled = input.Runtime.TakesCompiledSeccomp ? filter.Compiled : null;
        if (compiled is not null)
        {
            annotations[SeccompCache.Annotation] = compiled;
        }

        var devices = SpecDevices.Of(host);
        var spec = new OciSpec
        {
            Process = Process(input, capabilities, security.NoNewPrivileges),
            Root = new OciRoot(input.Rootfs, host.ReadonlyRootfs),
            Hostname = host.UTSMode == "host" ? null : input.Hostname,
            Domainname = string.IsNullOrEmpty(container.Config.Domainname) ? null : container.Config.Domainname,
            Mounts = SpecMounts.Of(input, InitPath),
            Annotations = annotations.Count > 0 ? annotations : null,
            Linux = new OciLinux
            {
                // Only without a path does runc accept that it cannot create cgroups.
                CgroupsPath = cgroups.IsReadOnly ? "" : CgroupPath(container),
                UidMappings = Mappings(input, options.Ids.Uids),
                GidMappings = Mappings(input, options.Ids.Gids),
                RootfsPropagation = SpecMounts.RootPropagation(container),
                Namespaces = SpecNamespaces.Of(input, cgroups),
                Devices = devices.Count > 0 ? devices : null,
                Resources = cgroups.IsReadOnly
                    ? new OciResources { Devices = [] }
                    : SpecResources.Of(host, cgroups) with
                    {
                        Devices = SpecDevices.Rules(host, devices),
                    },
                Sysctl = Sysctls(input),
                Seccomp = compiled is null ? filter.Profile : null,
                MaskedPaths = host.Privileged ? null : host.MaskedPaths ?? MaskedPaths.Default,
                ReadonlyPaths = host.Privileged ? null : host.ReadonlyPaths ?? ReadonlyPaths.Default,
            },
        };
        if (DeviceRequests.Names(host) is { Count: > 0 } names)
        {
            spec = new CdiCatalog(options.CdiFolders).Edits(names).Aggregate(spec, CdiInjection.Apply);
        }

        return (spec, input.Runtime.TakesCompiledSeccomp && compiled is null ? filter.Key : null);
    }

    private OciProcess Process(SpecInput input, ImmutableSortedSet<string> capabilities, bool noNewPrivileges)
    {
        var (config, host) = (input.Container.Config, input.Container.HostConfig);
        string[] caps = [.. capabilities];
        var user = ContainerUser.Resolve(input.Rootfs, config.User ?? "", host.GroupAdd);
        return new OciProcess
        {
            Terminal = config.Tty,
            ConsoleSize =
                config.Tty && host.ConsoleSize is [> 0 and var height, > 0 and var width] ? new OciConsoleSize(height, width) : null,
            User = user,
            Args = input.InitProgram.Length > 0 ? [InitPath, "--", .. input.Container.Command] : input.Container.Command,
            Env = ContainerUser.WithHome(EnvironmentOf(config, input.Hostname), input.Rootfs, user.Uid),
            Cwd = string.IsNullOrEmpty(config.WorkingDir) ? "/" : config.WorkingDir,
            Capabilities = new OciCapabilities(caps, caps, caps),
            Rlimits = _limits.Rlimits(host.Ulimits),
            OomScoreAdj = _limits.Score(host.OomScoreAdj),
            NoNewPrivileges = noNewPrivileges,
            ApparmorProfile = input.AppArmorProfile == SecurityOptions.Unconfined ? null : input.AppArmorProfile,
        };
    }

    /// <summary>
    /// Returns the environment of the process. The image and the user can override the variables that Docker sets.
    /// </summary>
    public static IReadOnlyList<string> EnvironmentOf(ContainerConfig config, string hostname)
    {
        List<string> environment = [DefaultPath, "HOSTNAME=" + hostname];
        if (config.Tty)
        {
            environment.Add("TERM=xterm");
        }

        // Without HOME the runtime sets the user's home directory.
        return [.. Overlay(environment, config.Env ?? []).Where(entry => entry != "HOME=")];
    }

    /// <inheritdoc cref="Environments.Overlay"/>
    public static IReadOnlyList<string> Overlay(IReadOnlyList<string> lower, IReadOnlyList<string> upper) =>
        Environments.Overlay(lower, upper);

    private static List<OciIdMapping>? Mappings(SpecInput input, IEnumerable<IdRange> ranges) =>
        input.UserNamespace.Length > 0 && input.Runtime.NeedsIdMappings
            ? [.. ranges.Select(range => new OciIdMapping(range.Inside, range.Outside, range.Count))]
            : null;

    private static Dictionary<string, string>? Sysctls(SpecInput input)
    {
        var sysctls = new Dictionary<string, string>(StringComparer.Ordinal);
        if (
            input.Container is { Config.Domainname: { Length: > 0 } domain, HostConfig.UTSMode: not "host" }
            && input.UserNamespace.Length == 0
            && !OwnUserNamespace.IsNested
        )
        {
            // runc 1.1, and crun before 1.7, ignore the field for it. Only the machine's root may write this file.
            sysctls["kernel.domainname"] = domain;
        }

        if (input.NetworkNamespace.Length > 0 && !input.JoinsNetwork)
        {
            // Like Docker: in a private network namespace, every user may bind low ports and ping.
            sysctls["net.ipv4.ip_unprivileged_port_start"] = "0";
            if (input.UserNamespace.Length == 0)
            {
                sysctls["net.ipv4.ping_group_range"] = OwnUserNamespace.AllGroupsRange; // a container's own user namespace has fewer
            }
        }

        foreach (var (name, value) in input.Container.HostConfig.Sysctls ?? [])
        {
            sysctls[name] = value;
        }

        return sysctls.Count > 0 ? sysctls : null;
    }

    internal static long ShmSize(HostConfig host) => host.ShmSize > 0 ? host.ShmSize : DefaultShmSize;
}
