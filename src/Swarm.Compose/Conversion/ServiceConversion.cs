using System.Globalization;
using Swarm.Api.Wire;
using Swarm.Compose.Tree;

namespace Swarm.Compose.Conversion;

/// <summary>Converts a service of a compose file to a service of the cluster.</summary>
internal static class ServiceConversion
{
    /// <summary>Keys that are ignored, because they only affect development, single machines or terminals.</summary>
    private static readonly string[] IgnoredKeys =
    [
        "develop",
        "pull_policy",
        "pull_refresh_after",
        "container_name",
        "attach",
        "expose",
        "annotations",
        "links",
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
    private static readonly string[] UnsupportedKeys =
    [
        "credential_spec",
        "device_cgroup_rules",
        "gpus",
        "ipc",
        "models",
        "pid",
        "post_start",
        "pre_stop",
        "provider",
        "runtime",
        "userns_mode",
        "uts",
        "volumes_from",
        "cgroup",
    ];

    internal static StackService Convert(string key, Section section, ConversionContext context)
    {
        var image = Image(key, section, context);
        section.Ignore(IgnoredKeys);
        section.Value("profiles");
        foreach (var one in UnsupportedKeys)
        {
            section.Reject(one, "not supported for services");
        }

        var deploy = section.Map("deploy") ?? new Section(ComposeMap.Empty(new Origin("", 0)), $"{section.Path}.deploy", context.Remarks);
        var labels = StackLabels.With(context.Stack, deploy.Pairs("labels"));
        labels[StackLabels.Image] = image;
        if (Dependencies.Read(section, context) is { } dependencies)
        {
            labels[Model.DependencyLabel.Name] = dependencies;
        }

        var deployment = DeployConversion.Convert(deploy, section);
        var spec = new ServiceSpec
        {
            Name = context.Scoped(key),
            Labels = labels,
            Mode = deployment.Mode,
            TaskTemplate = new TaskSpec
            {
                ContainerSpec = ContainerConversion.Convert(section, image, context),
                Resources = deployment.Resources,
                RestartPolicy = deployment.Restart,
                Placement = deployment.Placement,
                LogDriver = section.Map("logging") is { } logging ? Log(logging) : null,
                Networks = Networks(key, section, context),
            },
            UpdateConfig = deployment.Update,
            RollbackConfig = deployment.Rollback,
            EndpointSpec = new EndpointSpec { Mode = deployment.EndpointMode, Ports = Ports(section) },
        };
        section.End();
        return new StackService(key, spec);
    }

    private static string Image(string key, Section service, ConversionContext context)
    {
        var image = service.Text("image");
        if (context.Builds is { } builds && service.Map("build") is { } build)
        {
            image ??= $"{context.Stack}-{key}".ToLowerInvariant();
            builds.Add(BuildConversion.Convert(image, build, context));
            return image;
        }

        service.Ignore("build");
        return image ?? throw service.Error("image is missing: name one, and build it first with 'swarm build --tag IMAGE' on a manager");
    }

    private static List<NetworkAttachmentConfig> Networks(string key, Section service, ConversionContext context)
    {
        if (service.Text("network_mode") is { } mode)
        {
            return NetworkConversion.IsPredefined(mode) && !service.Has("networks")
                ? [new NetworkAttachmentConfig { Target = mode }]
                : throw service.Error("network_mode", "use networks, or one of the network modes host, none and bridge");
        }

        if (service.Map("networks") is not { } networks || !networks.Keys.Any())
        {
            return [new NetworkAttachmentConfig { Target = context.UseNetwork(NetworkConversion.Default, service), Aliases = [key] }];
        }

        return
        [
            .. networks
                .Entries()
                .Select(one =>
                {
                    var name = context.UseNetwork(one.Name, one.Section);
                    one.Section.Ignore("priority", "gw_priority", "link_local_ips", "mac_address", "interface_name");
                    one.Section.Reject("ipv4_address", "the tasks of a service cannot share one address");
                    one.Section.Reject("ipv6_address", "the tasks of a service cannot share one address");
                    var (aliases, options) = (one.Section.Texts("aliases") ?? [], one.Section.Pairs("driver_opts"));
                    one.Section.End();
                    return NetworkConversion.IsPredefined(name)
                        ? new NetworkAttachmentConfig { Target = name }
                        : new NetworkAttachmentConfig
                        {
                            Target = name,
                            Aliases = [.. aliases.Append(key).Distinct()],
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

    private static IReadOnlyList<PortConfig>? Ports(Section service)
    {
        var ports = service.Maps("ports").Select(Port).ToList();
        return ports.Count == 0 ? null : ports;
    }

    private static PortConfig Port(Section port)
    {
        port.Reject("host_ip", "services are published on all addresses of a node: remove the address, or restrict access with a firewall");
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
