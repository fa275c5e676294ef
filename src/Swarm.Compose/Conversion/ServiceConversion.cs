using System.Globalization;
using Swarm.Api.Wire;
using Swarm.Compose.Tree;
using Swarm.Images.Images;

namespace Swarm.Compose.Conversion;

/// <summary>Converts a service of a compose file to a service of the cluster.</summary>
internal static class ServiceConversion
{
    private const string NoAddress = "the tasks of a service cannot share one address: remove it, and use the service's name";

    /// <summary>Keys that are ignored, because they only affect development, single machines or terminals.</summary>
    private static readonly (string[] Keys, string Reason)[] IgnoredKeys =
    [
        (["develop"], "deploy again to send changes"),
        (["pull_refresh_after"], "use the label swarm.update"),
        (["attach"], "use `swarm service logs`"),
        (["annotations"], "use labels"),
        (["external_links"], "share an external network, and use the service's name"),
        (["cgroup_parent"], "set --cgroup-parent on the nodes"),
        (["mac_address"], "each task has its own"),
        (["domainname"], "put the whole name into hostname"),
        (["storage_opt", "blkio_config"], "tasks have no limits on disks"),
        (["driver_opts"], "put them under the service's networks"),
        (["mem_swappiness", "memswap_limit", "oom_kill_disable"], "use mem_limit and oom_score_adj"),
        (["cpuset", "cpu_count", "cpu_shares", "cpu_quota", "cpu_period", "cpu_percent", "cpu_rt_period", "cpu_rt_runtime"], "use cpus"),
        (["use_api_socket"], "mount /var/run/docker.sock"),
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
        ("pre_start", "put the command into the entrypoint, or into a service that this one awaits with depends_on"),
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
        Array.ForEach(IgnoredKeys, ignored => section.Ignore(ignored.Keys, ignored.Reason));
        Array.ForEach(UnsupportedKeys, one => section.Reject(one.Key, $"not supported for services: {one.Instead}"));
        section.Ignore(context.Meaning is null ? ["container_name", "links"] : [], "use aliases of networks");
        section.Value("profiles");
        section.Value("expose"); // all ports are open to the service's networks

        var deploy = section.Map("deploy") ?? new Section(ComposeMap.Empty(new Origin("", 0)), $"{section.Path}.deploy", context.Remarks);
        var labels = StackLabels.With(context.Stack, deploy.Pairs("labels"));
        labels[StackLabels.Image] = image;
        var namesUsers = labels.TryGetValue(Model.AccessLabels.SiteUsers, out var users) && users != Model.AccessLabels.None;
        if (namesUsers && context.Find("secrets", users ?? "") is null)
        {
            // The message does not repeat the value, which may be a password.
            throw deploy.Error("labels", $"{Model.AccessLabels.SiteUsers} must name one of the secrets, or be none for no password");
        }

        if (Dependencies.Read(section, context) is { } dependencies)
        {
            labels[Model.DependencyLabel.Name] = dependencies;
        }

        var runsOnce = context.Meaning?.RunsOnce(key, section, deploy) == true;
        var deployment = DeployConversion.Convert(deploy, section, runsOnce);
        var container = ContainerConversion.Convert(section, image, context);
        var ports = new PortConversion(section, context);
        if (ports.Addresses is { Length: > 0 } addresses)
        {
            container = container with
            {
                Labels = new Dictionary<string, string?>(container.Labels!) { [Model.ProjectLabels.Ports] = addresses },
            };
        }

        List<string> names = [key, .. context.Meaning?.NamesOf(key, section) ?? []];

        // A container's own host name leads to itself in any case.
        if (context.Meaning is not null && ComposeMeaning.ConnectsTo(container, names.FindAll(name => name != container.Hostname)))
        {
            labels.TryAdd(Model.DiscoveryLabel.Name, "starting");
        }

        var spec = new ServiceSpec
        {
            Name = context.Scoped(context.ClaimName("service", key, section)),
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
            EndpointSpec = new EndpointSpec { Mode = deployment.EndpointMode, Ports = ports.Ports },
        };
        section.End();
        return new StackService(key, context.Meaning is null ? spec : LiteralVariables.Quote(spec, section, context.Budget))
        {
            IsImpliedJob = runsOnce,
            CanBeBuilt = section.Has("build") && context.Builds?.Exists(build => build.Image == image) == false,
            Place = section.Place,
            Mounts = [.. MountConversion.DetailsOf(section)],
            IsForCluster =
                section.Has("deploy") && (!deploy.Keys.Any() || deploy.Keys.Any(name => name is "replicas" or "mode" or "placement")),
        };
    }

    private static string Image(string key, Section service, ConversionContext context)
    {
        var image = service.Text("image");
        var isId = image is { Length: 64 } && image.All(char.IsAsciiHexDigitLower);
        if (image is not null && !isId && ImageReference.TryParse(image, out var refusal) is null)
        {
            throw service.Error("image", $"invalid image '{image}': {refusal}");
        }

        var policy = service.Text("pull_policy");
        service.Ignore(policy is "always" or "build" ? [] : ["pull_policy"], "use --resolve-image, or the label swarm.update");
        if (
            context.Builds is { } builds
            && (image is null || policy == "build" || context.BuildsImage(image))
            && service.Map("build") is { } build
        )
        {
            image ??= $"{context.Stack}-{key}".ToLowerInvariant();
            builds.Add(BuildConversion.Convert(image, build, context));
            return image;
        }

        if (context.Builds is null)
        {
            service.Ignore(["build"], "`swarm stack deploy` builds it");
        }
        else if (service.Value("build") is not null)
        {
            service.Warn($"ignoring build, and using the image {image}: --build builds it");
        }

        return image ?? throw service.Error("image is missing: name one, and build it first with 'swarm build --tag IMAGE' on a manager");
    }

    /// <summary>Returns whether a key of a service has no effect but a warning.</summary>
    internal static bool IsIgnored(string key) => Array.Exists(IgnoredKeys, ignored => ignored.Keys.Contains(key));

    private static List<NetworkAttachmentConfig> Networks(List<string> names, Section service, ConversionContext context)
    {
        if (service.Text("network_mode") is { } mode && NetworkConversion.IsPredefined(mode) && !service.Has("networks"))
        {
            return [new NetworkAttachmentConfig { Target = mode }];
        }

        if (service.Text("network_mode") is not ("" or "default"))
        {
            service.Reject("network_mode", "use networks, or one of the network modes host, none and bridge");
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
                    one.Section.Ignore(
                        ["priority", "gw_priority", "link_local_ips", "mac_address", "interface_name"],
                        "the node chooses it"
                    );
                    one.Section.Reject("ipv4_address", NoAddress);
                    one.Section.Reject("ipv6_address", NoAddress);
                    var (aliases, options) = (one.Section.Texts("aliases") ?? [], one.Section.Pairs("driver_opts"));
                    one.Section.Ignore(NetworkConversion.IsPredefined(name) ? ["aliases", "driver_opts"] : [], $"network {name} has none");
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
}
