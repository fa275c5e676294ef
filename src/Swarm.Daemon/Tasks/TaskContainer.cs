using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;
using Swarm.Images;
using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Daemon.Tasks;

/// <summary>Converts a task to a container request, with the labels by which Docker's tools recognize it.</summary>
internal static class TaskContainer
{
    private const string Prefix = "com.docker.swarm.",
        TaskIdLabel = Prefix + "task.id";

    /// <summary>Returns the generic resources assigned to the task as variables, like Docker: DOCKER_RESOURCE_GPU=UUID1,UUID2.</summary>
    private static IEnumerable<string> GenericResources(SwarmTask task) =>
        task
            .AssignedGeneric.GroupBy(
                item => item.Kind,
                item => item.NamedValue ?? item.Value.ToString(CultureInfo.InvariantCulture),
                StringComparer.Ordinal
            )
            .Select(kind => $"DOCKER_RESOURCE_{kind.Key.ToUpperInvariant()}={string.Join(',', kind)}");

    public static string? TaskIdOf(ContainerRecord record) => record.Config.Labels?.GetValueOrDefault(TaskIdLabel);

    public static Container? Find(ContainerEngine engine, string taskId) =>
        engine.Containers.FirstOrDefault(container => TaskIdOf(container.Record) == taskId);

    /// <exception cref="EngineException">501 or 400: this node cannot run the task.</exception>
    /// <exception cref="TemplateException">A template in the environment, the hostname or a mount is invalid.</exception>
    public static ContainerCreateRequest Of(SwarmTask task, TaskTemplate template)
    {
        var (spec, container) = (task.Spec, task.Spec.Container);
        return new ContainerCreateRequest
        {
            Image = container.Image,
            Entrypoint = container.Command.IsEmpty ? null : container.Command,
            Cmd = container.Args.IsEmpty ? null : container.Args,
            Env =
            [
                .. container
                    .Env.Select(item => item.Split('=', 2))
                    .Select(pair => pair.Length == 1 ? pair[0] : $"{pair[0]}={template.Expand(pair[1])}"),
                .. GenericResources(task),
            ],
            Hostname = template.Expand(container.Hostname),
            WorkingDir = container.Dir,
            User = container.User,
            Tty = container.Tty,
            OpenStdin = container.OpenStdin,
            StdinOnce = task.Run is not null,
            Labels = Labels(task),
            StopSignal = container.StopSignal,
            StopTimeout = container.StopGracePeriod is { } grace ? (int)Math.Ceiling(grace.TotalSeconds) : null,
            Healthcheck = container.Healthcheck is { } check
                ? new HealthConfig
                {
                    Test = check.Test,
                    Interval = Nanoseconds(check.Interval),
                    Timeout = Nanoseconds(check.Timeout),
                    StartPeriod = Nanoseconds(check.StartPeriod),
                    StartInterval = Nanoseconds(check.StartInterval),
                    Retries = check.Retries,
                }
                : null,
            NetworkingConfig = Networks(task),
            HostConfig = new HostConfig
            {
                ConsoleSize = task.Run?.ConsoleSize is [var rows, var columns] ? [rows, columns] : null,
                NetworkMode = NetworkMode(task),
                PortBindings = PortBindings(task),
                Mounts = [.. container.Mounts.Select(m => Mount(m, template))],
                Memory = spec.Limits?.MemoryBytes ?? 0,
                NanoCpus = spec.Limits?.NanoCpus ?? 0,
                MemoryReservation = spec.Reservations?.MemoryBytes ?? 0,
                PidsLimit = spec.PidsLimit,
                ReadonlyRootfs = container.ReadOnly,
                GroupAdd = container.Groups,
                CapAdd = container.CapabilityAdd,
                CapDrop = container.CapabilityDrop,
                Init = container.Init,
                OomScoreAdj = (int)container.OomScoreAdj,
                Sysctls = container.Sysctls.IsEmpty ? null : new(container.Sysctls),
                Ulimits =
                [
                    .. container.Ulimits.Select(u => new Engine.Containers.Wire.Ulimit
                    {
                        Name = u.Name,
                        Soft = u.Soft,
                        Hard = u.Hard,
                    }),
                ],
                ExtraHosts = [.. container.Hosts.SelectMany(ExtraHosts)],
                Dns = container.Dns?.Nameservers,
                DnsSearch = container.Dns?.Search,
                DnsOptions = container.Dns?.Options,
                LogConfig = spec.LogDriver is { } log ? new LogConfig { Type = log.Name, Config = new(log.Options) } : null,
                Isolation = container.Isolation,
                Privileged = PrivilegeLabels.IsPrivileged(container),
                Devices =
                [
                    .. PrivilegeLabels
                        .DevicesOf(container)
                        .Select(item => new DeviceMapping
                        {
                            PathOnHost = item.OnHost,
                            PathInContainer = item.InContainer,
                            CgroupPermissions = item.Permissions,
                        }),
                ],
                SecurityOpt = [.. SecurityOptions(container.Privileges)],
            },
        };
    }

    private static IEnumerable<string> SecurityOptions(Privileges? privileges)
    {
        if (privileges is null)
        {
            yield break;
        }

        if (privileges.NoNewPrivileges)
        {
            yield return "no-new-privileges";
        }

        if (privileges.Seccomp is SeccompMode.Unconfined)
        {
            yield return "seccomp=unconfined";
        }
        else if (privileges.Seccomp is SeccompMode.Custom)
        {
            yield return "seccomp=" + Encoding.UTF8.GetString(privileges.SeccompProfile);
        }

        if (privileges.AppArmor is AppArmorMode.Disabled)
        {
            yield return "apparmor=unconfined";
        }

        // SELinux labels are ignored, as with `docker run`.
    }

    private static Dictionary<string, string> Labels(SwarmTask task)
    {
        var labels = new Dictionary<string, string>(task.Spec.Container.Labels)
        {
            [Prefix + "node.id"] = task.NodeId,
            [Prefix + "service.id"] = task.ServiceId,
            [Prefix + "service.name"] = task.ServiceName,
            [Prefix + "task"] = "",
            [TaskIdLabel] = task.Id,
            [Prefix + "task.name"] = task.Name,
        };
        return labels;
    }

    private static long Nanoseconds(TimeSpan span) => span.Ticks * TimeSpan.NanosecondsPerTick;

    /// <summary>Returns the task's first network: a local one of this node, or a cluster network that it is attached to.</summary>
    private static string NetworkMode(SwarmTask task) =>
        task.Spec.Networks.Select(network => network.Target).FirstOrDefault(IsLocal)
        ?? task.Networks.FirstOrDefault()?.NetworkId
        ?? "bridge";

    private static bool IsLocal(string network) => network is "host" or "none" or "bridge";

    /// <summary>Returns the attachments that the managers assigned, and the requested local networks.</summary>
    private static NetworkingConfig Networks(SwarmTask task) =>
        new()
        {
            EndpointsConfig = task
                .Spec.Networks.Where(network => IsLocal(network.Target))
                .Select(network => KeyValuePair.Create<string, EndpointSettings?>(network.Target, new EndpointSettings()))
                .Concat(
                    task.Networks.Select(attachment =>
                        KeyValuePair.Create<string, EndpointSettings?>(
                            attachment.NetworkId,
                            new EndpointSettings
                            {
                                IPAMConfig = new EndpointIpamConfig
                                {
                                    IPv4Address = AddressOf(attachment, AddressFamily.InterNetwork),
                                    IPv6Address = AddressOf(attachment, AddressFamily.InterNetworkV6),
                                },
                                Aliases = attachment.Aliases.IsEmpty ? null : attachment.Aliases,
                            }
                        )
                    )
                )
                .ToDictionary(),
        };

    private static string? AddressOf(NetworkAttachment attachment, AddressFamily family) =>
        attachment.Addresses.Select(cidr => cidr.Split('/')[0]).FirstOrDefault(address => IPAddress.Parse(address).AddressFamily == family);

    /// <summary>Returns the host ports (mode=host) as the container's network published them.</summary>
    /// <param name="published">Published ports of both address families. An automatically chosen port has the same number in both.</param>
    internal static ImmutableArray<PortConfig> Published(ImmutableArray<PortConfig> requested, ImmutableArray<PublishedPort> published)
    {
        var free = published
            .Where(port => !requested.Any(item => item.PublishedPort == port.HostPort && Matches(item, port)))
            .DistinctBy(port => (port.Protocol, port.ContainerPort, port.HostPort))
            .ToList();
        return
        [
            .. requested.Select(item =>
            {
                var found = item.PublishedPort > 0 ? -1 : free.FindIndex(port => Matches(item, port));
                if (found < 0)
                {
                    return item;
                }

                var published = item with { PublishedPort = free[found].HostPort };
                free.RemoveAt(found);
                return published;
            }),
        ];

        static bool Matches(PortConfig item, PublishedPort port) =>
            item.TargetPort == port.ContainerPort && item.Protocol.ToString().Equals(port.Protocol, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Returns a port of the container in the form of Docker's API, such as 80/tcp.</summary>
    internal static string KeyOf(PortConfig port) =>
        string.Create(CultureInfo.InvariantCulture, $"{port.TargetPort}/{port.Protocol.ToString().ToLowerInvariant()}");

    /// <summary>Returns the ports published only on the node of the task (mode=host).</summary>
    private static Dictionary<string, IReadOnlyList<PortBinding>?> PortBindings(SwarmTask task) =>
        task
            .Status.HostPorts.GroupBy(KeyOf)
            .ToDictionary(
                same => same.Key,
                same =>
                    (IReadOnlyList<PortBinding>?)
                        [
                            .. from port in same
                            from address in ProjectLabels.AddressesOf(task.Spec.Container, port)
                            select new PortBinding
                            {
                                HostIp = address,
                                HostPort = port.PublishedPort > 0 ? port.PublishedPort.ToString(CultureInfo.InvariantCulture) : "",
                            },
                        ]
            );

    internal static MountRequest Mount(Mount mount, TaskTemplate template) =>
        new()
        {
            Type = mount.Type.ToString().ToLowerInvariant(),
            Source = template.Expand(mount.Source),
            Target = template.Expand(mount.Target),
            ReadOnly = mount.ReadOnly,
            BindOptions =
                mount.Type == MountType.Bind
                    ? new BindOptions
                    {
                        Propagation = mount.Propagation,
                        NonRecursive = mount.NonRecursive,
                        CreateMountpoint = mount.CreateMountpoint,
                        ReadOnlyNonRecursive = mount.ReadOnlyNonRecursive,
                        ReadOnlyForceRecursive = mount.ReadOnlyForceRecursive,
                    }
                    : null,
            VolumeOptions =
                mount.Type == MountType.Volume
                    ? new VolumeOptions
                    {
                        NoCopy = mount.VolumeNoCopy,
                        Subpath = mount.VolumeSubpath,

                        // On the volume, this label would outlive its removal from the service.
                        Labels = Expanded(mount.VolumeLabels.Remove(VolumeLabel.Name), template),
                        DriverConfig = mount.VolumeDriver is { } driver
                            ? new VolumeDriverConfig { Name = driver.Name, Options = Expanded(driver.Options, template) }
                            : null,
                    }
                    : null,
            TmpfsOptions =
                mount.Type == MountType.Tmpfs
                    ? new TmpfsOptions
                    {
                        SizeBytes = mount.TmpfsSizeBytes,
                        Mode = mount.TmpfsMode,
                        Options = [.. mount.TmpfsOptions.Select(IReadOnlyList<string> (option) => option)],
                    }
                    : null,
        };

    private static Dictionary<string, string> Expanded(IReadOnlyDictionary<string, string> texts, TaskTemplate template) =>
        texts.ToDictionary(pair => pair.Key, pair => template.Expand(pair.Value));

    /// <summary>Converts a line of hosts(5), "address name name", to a container's "name:address" entries.</summary>
    private static IEnumerable<string> ExtraHosts(string line)
    {
        var fields = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return fields.Skip(1).Select(name => string.Create(CultureInfo.InvariantCulture, $"{name}:{fields[0]}"));
    }
}
