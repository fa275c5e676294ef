using System.Globalization;
using Swarm.Api.Wire;
using Swarm.Compose.Tree;

namespace Swarm.Compose.Conversion;

/// <summary>Converts a service of a compose file to a service of the cluster.</summary>
internal static class ServiceConversion
{
    private const string NoAddress = "the tasks of a service cannot share one address: remove it, and use the service's name";

    /// <summary>Keys that are ignored, because they only affect development, single machines or terminals.</summary>
    private static readonly string[] IgnoredKeys =
    [
        "develop",
        "pull_policy",
        "pull_refresh_after",
        "attach",
        "expose",
        "annotations",
        "external_links",
        "cgroup_parent",
        "mac_address",
        "domainname",
        "storage_opt",
        "driver_opts",
        "mem_swappiness",
        "memswap_limit",
        "oom_kill_disable",
        "cpuset",
        "cpu_shares",
        "cpu_quota",
        "cpu_period",
        "cpu_percent",
        "cpu_rt_period",
        "cpu_rt_runtime",
        "blkio_config",
        "use_api_socket",
    ];

    /// <summary>Keys that are rejected, because the service would behave differently without them.</summary>
    private static readonly (string Key, string Instead)[] UnsupportedKeys =
    [
        ("credential_spec", "it is for Windows, so remove it"),
        ("device_cgroup_rules", "use devices"),
        ("gpus", "use devices, or generic_resources in deploy.resources.reservations"),
        ("ipc", "for shared memory, use shm_size"),
        ("models", "run the model's server as a service"),
        ("pid", "to watch the node's processes, mount /proc at another path"),
        ("post_start", "put the command into the entrypoint"),
        ("pre_stop", "let the entrypoint run the command on the stop signal"),
        ("provider", "name an image"),
        ("runtime", "set --default-runtime on the nodes"),
        ("userns_mode", "tasks follow the userns-remap of their nodes, so remove it"),
        ("uts", "use hostname: \"{{.Node.Hostname}}\""),
        ("volumes_from", "mount the same named volume in both services"),
        ("cgroup", "set --default-cgroupns-mode on the nodes"),
    ];

    internal static StackService Convert(string key, Section section, ConversionContext context)
    {
        var image = Image(key, section, context);
        section.Ignore(IgnoredKeys);
        section.Ignore(context.Meaning is null ? ["container_name", "links"] : []);
        section.Value("profiles");
        foreach (var (unsupported, instead) in UnsupportedKeys)
        {
            context.Attempt(() => section.Reject(unsupported, $"not supported for services: {instead}"));
        }

        var deploy = section.Map("deploy") ?? new Section(ComposeMap.Empty(new Origin("", 0)), $"{section.Path}.deploy", context.Remarks);
        var labels = StackLabels.With(context.Stack, deploy.Pairs("labels"));
        labels[StackLabels.Image] = image;
        if (Dependencies.Read(section, context) is { } dependencies)
        {
            labels[Model.DependencyLabel.Name] = dependencies;
        }

        var runsOnce = context.Meaning?.RunsOnce(key, section, deploy) == true;
        var deployment = DeployConversion.Convert(deploy, section, runsOnce);
        var container = ContainerConversion.Convert(section, image, context);
        List<string> names = [key, .. context.Meaning?.NamesOf(key, section) ?? []];

        // A container's own host name leads to itself in any case.
        if (context.Meaning is not null && ComposeMeaning.ConnectsTo(container, names.FindAll(name => name != container.Hostname)))
        {
            labels.TryAdd(Model.DiscoveryLabel.Name, "starting");
        }

        var spec = new ServiceSpec
        {
            Name = context.Scoped(key),
            Labels = labels,
            Mode = deployment.Mode,
            TaskTemplate = new TaskSpec
            {
                ContainerSpec = container,
                Resources = deployment.Resources,
                RestartPolicy = deployment.Restart,
                Placement = deployment.Placement,
                LogDriver = section.Map("logging") is { } logging ? Log(logging) : null,
                Networks = Networks(names, section, context),
            },
            UpdateConfig = deployment.Update,
            RollbackConfig = deployment.Rollback,
            EndpointSpec = new EndpointSpec { Mode = deployment.EndpointMode, Ports = Ports(section, context) },
        };
        section.End();
        return new StackService(key, spec) { IsImpliedJob = runsOnce };
    }

    private static string Image(string key, Section service, ConversionContext context)
    {
        var image = service.Text("image");
        if (context.Builds is { } builds && (image is null || context.BuildsAll) && service.Map("build") is { } build)
        {
            image ??= $"{context.Stack}-{key}".ToLowerInvariant();
            builds.Add(BuildConversion.Convert(image, build, context));
            return image;
        }

        if (context.Builds is null)
        {
            service.Ignore("build");
        }
        else if (service.Value("build") is not null)
        {
            service.Warn($"ignoring build, and using the image {image}: --build builds it");
        }

        return image ?? throw service.Error("image is missing: name one, and build it first with 'swarm build --tag IMAGE' on a manager");
    }

    private static List<NetworkAttachmentConfig> Networks(List<string> names, Section service, ConversionContext context)
    {
        if (service.Text("network_mode") is { } mode)
        {
            return NetworkConversion.IsPredefined(mode) && !service.Has("networks")
                ? [new NetworkAttachmentConfig { Target = mode }]
                : throw service.Error("network_mode", "use networks, or one of the network modes host, none and bridge");
        }

        if (service.Map("networks") is not { } networks || !networks.Keys.Any())
        {
            return
            [
                new NetworkAttachmentConfig
                {
                    Target = context.UseNetwork(NetworkConversion.Default, service),
                    Aliases = [.. names.Distinct()],
                },
            ];
        }

        return
        [
            .. networks
                .Entries()
                .Select(one =>
                {
                    var name = context.UseNetwork(one.Name, one.Section);
                    one.Section.Ignore("priority", "gw_priority", "link_local_ips", "mac_address", "interface_name");
                    context.Attempt(() => one.Section.Reject("ipv4_address", NoAddress));
                    context.Attempt(() => one.Section.Reject("ipv6_address", NoAddress));
                    var (aliases, options) = (one.Section.Texts("aliases") ?? [], one.Section.Pairs("driver_opts"));
                    one.Section.End();
                    return NetworkConversion.IsPredefined(name)
                        ? new NetworkAttachmentConfig { Target = name }
                        : new NetworkAttachmentConfig
                        {
                            Target = name,
                            Aliases = [.. aliases.Union(names)],
                            DriverOpts = options,
                        };
                }),
        ];
    }

    private static Driver Log(Section logging)
    {
        var driver = new Driver { Name = logging.Text("driver"), Options = logging.Pairs("options") };
        logging.End();
        return driver;
    }

    private static IReadOnlyList<PortConfig>? Ports(Section service, ConversionContext context)
    {
        List<PortConfig> ports = [];
        foreach (var port in service.Maps("ports"))
        {
            context.Attempt(() => ports.Add(Port(port)));
        }

        return ports.Count == 0 ? null : ports;
    }

    private static PortConfig Port(Section port)
    {
        if (port.Text("host_ip") != "0.0.0.0")
        {
            port.Reject(
                "host_ip",
                "services are published on all addresses of a node, whatever its firewall allows: remove the port if it is private, "
                    + "since other services reach it without one. Otherwise remove the address"
            );
        }

        port.Ignore("app_protocol");
        var config = new PortConfig
        {
            Name = port.Text("name"),
            TargetPort = Number(port, "target") ?? throw port.Error("target is missing"),
            PublishedPort = Number(port, "published"),
            Protocol = port.Word("protocol", "tcp", "udp", "sctp") ?? "tcp",
            PublishMode = port.Word("mode", "host", "ingress") ?? "ingress",
        };
        port.End();
        return config;
    }

    private static uint? Number(Section port, string key) =>
        port.Text(key) is not { } text ? null
        : ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
        : throw port.Error(key, "must be a port number");
}
