using System.Text;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;
using Swarm.Api.Build;
using Swarm.Api.Containers;
using Swarm.Api.Daemon;
using Swarm.Api.Hosting;
using Swarm.Api.Images;
using Swarm.Builder;
using Swarm.BuildKit.Services;
using Swarm.Daemon.Host;
using Swarm.Daemon.Images;
using Swarm.Daemon.Managers;
using Swarm.Daemon.Membership;
using Swarm.Daemon.Networks;
using Swarm.Daemon.Options;
using Swarm.Daemon.Projects;
using Swarm.Daemon.State;
using Swarm.Daemon.Tasks;
using Swarm.Daemon.Volumes;
using Swarm.Engine.Configuration;
using Swarm.Engine.Containers;
using Swarm.Engine.Runtime;
using Swarm.Images.Events;
using Swarm.Images.Images;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Bridge;
using Swarm.Networking.Floating;
using Swarm.Networking.Ipam;
using Swarm.Networking.Overlay;
using Swarm.Networking.Sandboxes;
using Swarm.Proxy;
using Swarm.Registry;
using Swarm.RegistryServer.Content;
using Swarm.Security.Audit;
using ClusterNetworks = Swarm.Daemon.Networks.ClusterNetworks;
using ContainerStatus = Swarm.Engine.Records.ContainerStatus;

namespace Swarm.Daemon;

/// <summary>The node's own engine for images, containers and networks, with or without a cluster.</summary>
internal sealed class LocalEngine : ISystemInfo, IAsyncDisposable
{
    private readonly RegistryClient _registry;
    private readonly NetworkNamespace _host;
    private readonly BridgeNetworks _bridge;
    private readonly ImageStore _images;
    private readonly ContainerEngine _containers;

    private readonly RunningConfiguration _configuration;
    private readonly RuntimeCatalog _runtimes;
    private readonly CgroupMoves _moves = new();

    private LocalEngine(
        RegistryClient registry,
        NetworkNamespace host,
        BridgeNetworks bridge,
        ImageStore images,
        ContainerEngine containers,
        RunningConfiguration configuration,
        RuntimeCatalog runtimes
    )
    {
        (_registry, _host, _bridge, _images, _containers, _configuration, _runtimes) = (
            registry,
            host,
            bridge,
            images,
            containers,
            configuration,
            runtimes
        );
    }

    /// <summary>Engine ID, permanent for this data root.</summary>
    internal required string Id { get; init; }

    internal required HostFacts Host { get; init; }

    internal required NodeTasks Tasks { get; init; }

    internal required ProjectFiles Projects { get; init; }

    internal required ImageBuilder Builder { get; init; }

    internal required DiskCleanup Cleanup { get; init; }

    internal required BuildKitApi BuildKit { get; init; }

    internal required AuditTrail Audit { get; init; }

    internal ContainerEngine Engine => _containers;

    internal NodeNetworks Networks => new(_bridge, _containers);

    internal static async Task<LocalEngine> StartAsync(
        RunningConfiguration configuration,
        string bridgeName,
        TimeProvider time,
        ILoggerFactory loggers,
        CancellationToken cancellation
    )
    {
        var options = configuration.Now;
        var id = EngineId(options.DataRoot);
        var facts = EngineDescription.ReadHost();
        var cgroups = CgroupLayout.Detect();
        var runtimes = new RuntimeCatalog(options.DefaultRuntime, options.Runtimes) { IsWithoutCgroups = cgroups.IsReadOnly };
        RuntimeThread.ShareFolders(cgroups, runtimes.HasCrun, [options.DataRoot, options.ExecRoot]);
        var registry = new RegistryClient(options.Registry, time);
        var (events, peers) = (new EventBus(time), new ImagePeers());
        var imageOptions = new LocalImagesOptions(options.DataRoot, options.Ids, events, peers, options.PreferOfflineImages);
        var local = await LocalImages.OpenAsync(imageOptions, registry, time, loggers);
        var host = NetworkNamespace.Current();
        var conditions = new ConditionBoard(time);
        var bridge = await BridgeNetworks.StartAsync(
            NetworksOf(options, bridgeName, id) with
            {
                Conditions = conditions,
            },
            host,
            time,
            SystemRandom.Shared,
            loggers,
            cancellation
        );
        var engineOptions = EngineOf(options, runtimes, facts, conditions);
        var cluster = new ClusterNetworks();
        var attachments = new LocalAttachments(Path.Combine(options.ExecRoot, "network", "places"));
        var containerNetwork = new ContainerNetwork(bridge, cluster, attachments, conditions);
        var containers = new ContainerEngine(
            engineOptions,
            local.Images,
            local.Rootfs,
            containerNetwork,
            events,
            time,
            SystemRandom.Shared,
            loggers.CreateLogger<ContainerEngine>()
        );
        await containers.RecoverAsync(cancellation);
        var running = containers.Containers.Where(container => container.State.IsRunning).Select(container => container.Id).ToHashSet();
        await bridge.RetainAsync(running, cancellation);
        attachments.Retain(running);
        var steps = new BuildContainers(
            containers,
            local.Rootfs,
            Path.Combine(options.DataRoot, "build-steps"),
            new PrivateFolders(Path.Combine(options.ExecRoot, "build-files"), options.Ids)
        );
        await steps.CleanUpAsync(cancellation);
        containers.RestartWanted();
        var taskFiles = new TaskFiles(new PrivateFolders(Path.Combine(options.ExecRoot, "task-files"), options.Ids));
        var projects = new ProjectFiles(Path.Combine(options.DataRoot, "project-files"), containers, peers, options.Ids, time);
        var withContainer = containers
            .Containers.Select(container => TaskContainer.TaskIdOf(container.Record))
            .OfType<string>()
            .ToHashSet();
        taskFiles.Sweep(withContainer);
        projects.Sweep(withContainer);
        var survey = new MountSurvey(containers, engineOptions.DockerPaths!, projects);
        var networks = new NodeOverlays(bridge, attachments);
        var images = new NodeImages(
            local.Images,
            peers,
            registry,
            new RegistryStorage(Path.Combine(options.DataRoot, "swarm", "registry"), registry, time) { ImageBlobs = local.Images.Blobs },
            options.ImageUploadRate > 0 ? RateLimitedStream.CreateLimiter(options.ImageUploadRate) : null
        );
        var builder = NewBuilder(options, local, steps, loggers);
        var clusterFolder = Path.Combine(options.DataRoot, "swarm");
        var taskImages = new TaskImages(local.Images, clusterFolder);
        var use = new ImageUse(containers, taskImages);
        var cache = new BuildCache(local.Images, builder, use);
        var cleanup = new DiskCleanup(
            builder,
            use,
            images.Registry,
            containers.Volumes.Ledger,
            options.CacheLimits,
            time,
            loggers.CreateLogger<DiskCleanup>()
        );
        images.Registry.MakeRoomAsync = local.Layers.MakeRoomAsync = cleanup.MakeRoomAsync;
        var probe = new DataPathProbe(bridgeName, () => bridge.Tables, time);
        var audit = new AuditTrail(Path.Combine(options.DataRoot, "audit"), time, loggers.CreateLogger<AuditTrail>());
        var traffic = new ProxyTraffic();
        var floating = new FloatingAddresses(bridgeName, SystemRandom.Shared, time, loggers.CreateLogger<FloatingAddresses>());
        return new LocalEngine(registry, host, bridge, local.Images, containers, configuration, engineOptions.Runtimes)
        {
            Id = id,
            Host = facts,
            Builder = builder,
            Cleanup = cleanup,
            Audit = audit,
            Projects = projects,
            BuildKit = new BuildKitApi(
                builder,
                local.Images,
                () => containers.HostGateways.FirstOrDefault()?.ToString() ?? "",
                time,
                loggers
            ),
            Tasks = new NodeTasks(
                new ContainerExecutor(
                    containers,
                    local.Images,
                    taskImages,
                    taskFiles,
                    projects,
                    survey,
                    EngineDescription.Of(facts, options),
                    time
                ),
                new NodeWork(
                    containers,
                    networks,
                    images,
                    new NodePrune(containers, local.Images, cache, use),
                    new NodeMeter(containers, traffic, time)
                )
                {
                    Checkup = new(options.DataRoot, runtimes.Default.Path, bridgeName, new(containers, containerNetwork, time), time)
                    {
                        DataPath = probe,
                        EarlierPorts = () => Checkups.FirewallChecks.OfEarlierPorts(bridge),
                        DisplacedLogs = () => DisplacedLogs.Findings(clusterFolder),
                        Links = new(containers, bridge),
                        Containers = () => containers.Containers.Select(one => (TaskContainer.TaskIdOf(one.Record), one.State)),
                        Use = new Checkups.DiskUse(containers, cache, images.Registry, options.DataRoot),
                        Conditions = conditions,
                    },
                    Bridge = bridge,
                    Floating = floating,
                    Mounts = survey,
                    Audit = audit,
                },
                events,
                networks,
                cluster
            )
            {
                Firewalls = bridge.OtherFirewalls,
                Sites = new ProxyHost(() => bridge.Tables, new IngressSockets(bridgeName).Bind, traffic)
                {
                    SetFloating = floating.Set,
                    HandOverFloating = floating.HandOverAsync,
                    Audit = audit,
                    Conditions = conditions,
                },
                Conditions = conditions,
                Leases = new TaskLeases(containers),
                Floating = floating,
                WebProxy = options.Registry.Proxies.Proxy,
                Images = images,
                Volumes = new NodeVolumes(
                    containers,
                    new VolumePulls(containers.Volumes, local.Images, time),
                    new ServiceData(containers, time),
                    engineOptions.Ids.UidText + engineOptions.Ids.GidText,
                    time
                ),
                Containers = containers.Networking,
                Upkeep = new NodeUpkeep(clusterFolder, taskImages, probe, time)
                {
                    SilentTasks = new SilentTaskProbe(bridge, new IngressSockets(bridgeName), time),
                    Floating = new FloatingConnections(floating, probe, time),
                },
                Traffic = traffic,
                Audit = audit,
                Monitoring = new NodeMonitoring(options.Metrics is not null, conditions, time, loggers),
            },
        };
    }

    public void Prepare() => _moves.Prepare();

    public ContainerCounts Containers
    {
        get
        {
            var states = _containers.Containers.Select(container => container.State.Status).ToList();
            var running = states.Count(state => state is ContainerStatus.Running or ContainerStatus.Restarting);
            var paused = states.Count(state => state == ContainerStatus.Paused);
            return new ContainerCounts(running, paused, states.Count - running - paused);
        }
    }

    public int Images => _images.List().Count;

    public int EventListeners => _containers.Events.Listeners;

    public Task<RuntimeVersion> RuntimeVersionAsync(CancellationToken cancellation) => _containers.RuntimeVersionAsync(cancellation);

    public ConfiguredFacts Configured
    {
        get
        {
            var (devices, warnings) = _containers.CdiDevices();
            return _configuration.Facts(_containers.Cgroups) with { CdiDevices = devices, CdiWarnings = warnings };
        }
    }

    internal void Map(IEndpointRouteBuilder routes, TimeProvider time)
    {
        new EngineApi(_containers, _containers.Execs, time).Map(routes);
        CommitEndpoint.Map(routes, _containers, _images);
        var use = new ImageUse(_containers, Tasks.Upkeep!.Images);
        ImageEndpoints.Map(routes, _images, use, Builder.Http, time);
        var cache = new BuildCache(_images, Builder, use);
        DiskUsageEndpoint.Map(routes, _containers, _images, cache, () => Tasks.Images!.Registry.Size);
        BuildEndpoints.Map(routes, Builder, BuildKit.BuildAsync, cache, time);
        BuildKit.Map(routes, cache);
    }

    /// <summary>Maps the engine's metrics, for `--metrics-addr`.</summary>
    internal void MapMetrics(IEndpointRouteBuilder routes, DaemonFacts facts, Api.INodeLifecycle node) =>
        MetricsEndpoint.Map(
            routes,
            facts,
            this,
            _containers.Events,
            new(node, _containers, Tasks.Traffic, Tasks.Monitoring!.Statistics) { Conditions = Tasks.Conditions }
        );

    /// <summary>Applies the settings that a running daemon can change, and publishes the reload event.</summary>
    internal void Reconfigure(DaemonOptions now)
    {
        _registry.Configure(now.Registry);
        _runtimes.Replace(now.DefaultRuntime, now.Runtimes);
        _containers.Defaults = now.Containers;
        _containers.Events.Publish("daemon", "reload", Id, _configuration.Attributes(Host.Hostname));
    }

    /// <summary>Returns one line per container, for a state dump.</summary>
    internal IEnumerable<string> Describe() =>
        _containers.Containers.Select(container =>
            $"container {container.Id} {container.Record.Name}: {container.State.Status}, process {container.State.Pid}"
        );

    public async ValueTask DisposeAsync()
    {
        await BuildKit.DisposeAsync();
        await _containers.DisposeAsync();
        await _bridge.DisposeAsync();
        _host.Dispose();
        _registry.Dispose();
        Audit.Dispose();
    }

    private static EngineOptions EngineOf(DaemonOptions options, RuntimeCatalog runtimes, HostFacts facts, ConditionBoard conditions) =>
        new()
        {
            DataRoot = options.DataRoot,
            ExecRoot = options.ExecRoot,
            CgroupParent = "/" + options.CgroupParent,
            SharesMachine = NodeEnvironment.Current is not null,
            Runtimes = runtimes,
            Defaults = options.Containers,
            ShimCommand = ShimCommand(),
            NodeName = facts.Hostname,
            Ids = options.Ids,
            CdiFolders = options.CdiFolders,
            BindFolders = options.BindFolders,
            DockerPaths = ContainerSocket.PathsOf(options),
            Conditions = conditions,
        };

    private static ImageBuilder NewBuilder(DaemonOptions options, LocalImages local, BuildContainers steps, ILoggerFactory loggers) =>
        new(
            local,
            steps,
            Path.Combine(options.DataRoot, "build"),
            new HttpClient(OutgoingHttp.NewHandler(options.Registry.Proxies.Proxy, followsRedirects: true))
            {
                DefaultRequestHeaders = { { "User-Agent", "swarm/1" } }, // GitHub's API refuses a request without one
            },
            loggers.CreateLogger<ImageBuilder>()
        )
        {
            Proxies = options.Registry.Proxies,
        };

    /// <summary>Converts the daemon's network flags.</summary>
    private static BridgeOptions NetworksOf(DaemonOptions options, string bridgeName, string engineId) =>
        new(Path.Combine(options.ExecRoot, "network"), engineId)
        {
            StateFolder = Path.Combine(options.DataRoot, "networks"),
            LinkName = bridgeName,
            IsBridgeUserManaged = options.Network.RequiresBridge,
            HasBridge = options.Network.Bridge != BridgeName.None,
            Address = options.Network.BridgeAddress,
            Address6 = options.Network.BridgeAddress6,
            EnableIPv6 = options.Network.IPv6,
            FixedCidr = options.Network.ContainerRange,
            FixedCidr6 = options.Network.ContainerRange6,
            DefaultGateway = options.Network.DefaultGateway,
            DefaultGateway6 = options.Network.DefaultGateway6,
            Icc = options.Network.InterContainerCommunication,
            Masquerade = options.Network.Masquerade,
            HostBinding = options.Network.PublishAddress,
            ManagesFirewall = options.Network.FirewallRules,
            RoutesDirectly = options.Network.DirectRouting,
            HasPortProxy = options.Network.PortProxy,
            Forwards = options.Network.IpForwarding,
            ForwardsForOthers = options.Network.ForwardsForOthers,
            Mtu = options.Network.Mtu,
            DefaultPools = options.Network.AddressPools.Count > 0 ? [.. options.Network.AddressPools] : DefaultPools.Docker,
            DefaultNetworkOptions = options.Network.DriverOptions,
        };

    private static string EngineId(string dataRoot)
    {
        var path = Path.Combine(dataRoot, "engine-id");
        if (File.Exists(path) && File.ReadAllText(path).Trim() is var id && (id.Length == 0 || id.Any(one => one is < '!' or > '~')))
        {
            DamagedFile.Keep(path);
        }

        if (!File.Exists(path))
        {
            DurableFile.Write(path, Encoding.ASCII.GetBytes(Guid.NewGuid().ToString()));
        }

        return File.ReadAllText(path);
    }

    /// <summary>
    /// Returns the small shim program next to this binary, or the binary itself, which uses about 0.7 MiB more per
    /// container. In development, returns a library that dotnet runs.
    /// </summary>
    private static string[] ShimCommand()
    {
        var program = Environment.ProcessPath!;
        if (Path.GetFileName(program) == "dotnet")
        {
            return [program, Path.Combine(AppContext.BaseDirectory, "swarm.dll"), "shim"];
        }

        var shim = Path.Combine(Path.GetDirectoryName(program)!, "swarm-shim");
        return [File.Exists(shim) ? shim : program, "shim"];
    }
}
