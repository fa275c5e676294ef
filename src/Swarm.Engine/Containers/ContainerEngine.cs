using System.Net;
using Microsoft.Extensions.Logging;
using Swarm.Engine.Configuration;
using Swarm.Engine.Runtime;
using Swarm.Engine.Shim;
using Swarm.Engine.Volumes;
using Swarm.Images;
using Swarm.Images.Events;
using Swarm.Images.Images;
using Swarm.Images.Layers;

namespace Swarm.Engine.Containers;

/// <summary>
/// The containers of this node: creates, finds, changes and removes them. All other operations are in the classes that
/// its properties return. Changes to one container run one at a time in its mailbox. Containers keep running under
/// their shims when the engine or the daemon ends.
/// </summary>
public sealed partial class ContainerEngine : IAsyncDisposable
{
    private readonly EngineOptions _options;
    private readonly IImageStore _images;
    private readonly IRootfsStore _rootfs;
    private readonly ImageMounts _imageMounts;
    private readonly IContainerNetwork _network;
    private readonly TimeProvider _time;
    private readonly Random _random;
    private readonly ILogger<ContainerEngine> _logger;
    private readonly RuntimeThread _thread;
    private readonly OciRuntime _runtime;
    private readonly ContainerStore _store;
    private readonly ContainerIndex _index = new();
    private readonly ShimLauncher _shims;
    private readonly VolumeMounts _volumeMounts;
    private readonly CopyUp _copyUp = new();
    private readonly EtcFiles _etcFiles;
    private readonly ContainerEvents _events;
    private readonly ContainerTeardown _teardown;
    private readonly ContainerRemoval _removal;
    private readonly ContainerRecovery _recovery;
    private readonly CancellationTokenSource _ended = new();
    private volatile KnownVersion? _version;
    private volatile ContainerDefaults _defaults;
    private int _disposed;

    /// <param name="random">Generates names; ids are cryptographic.</param>
    public ContainerEngine(
        EngineOptions options,
        IImageStore images,
        IRootfsStore rootfs,
        IContainerNetwork network,
        EventBus events,
        TimeProvider time,
        Random random,
        ILogger<ContainerEngine> logger
    )
    {
        (_options, _images, _rootfs, _network, _time, _random, _logger, Events) = (
            options,
            images,
            rootfs,
            network,
            time,
            random,
            logger,
            events
        );
        _defaults = options.Defaults;
        Directory.CreateDirectory(options.DataRoot);
        Directory.CreateDirectory(options.BundlesPath);
        Directory.CreateDirectory(options.RuntimeStatePath);

        // The parts that containers consist of.
        Cgroups = CgroupLayout.Detect();
        _thread = new RuntimeThread(Cgroups, options.Runtimes.HasCrun, [options.DataRoot, options.ExecRoot]);
        _runtime = new OciRuntime(options, _thread);
        _shims = new ShimLauncher(options, _thread);
        var seccomp = new SeccompCache(options.SeccompPath, options.RuntimeStatePath, FilterNotCached);
        Specs = new SpecWriter(options, Cgroups, seccomp);
        var namespaces = new ContainerNamespaces(options.UserNamespacesPath, options.Ids);
        _store = new ContainerStore(options);
        _events = new ContainerEvents(events, network);
        _imageMounts = new ImageMounts(images, rootfs);
        Volumes = new VolumeStore(options, time, events);
        _volumeMounts = new VolumeMounts(Volumes) { PathOf = new BindSources(options.BindFolders, options.DockerPaths).PathOf };
        VolumeUsers = new VolumeUsers(Volumes, _index, events);
        VolumeArchives = new VolumeArchives(Volumes, _volumeMounts, _copyUp, options.Ids);
        _etcFiles = new EtcFiles(options, _store, _index, network);
        Networking = new ContainerNetworking(options, _store, _index, network, _etcFiles, _events);
        var resources = new RunResources(options, rootfs, namespaces, Networking, _volumeMounts, _imageMounts);

        // Access for clients.
        Streams = new ContainerStreams(options, _store, _events, time);
        Logs = new ContainerLogs(options, _store, time, logger, _ended.Token);
        Files = new ContainerFileAccess(options.Ids, rootfs, _volumeMounts, _imageMounts, _etcFiles, _events, logger);
        Usage = new ContainerUsage(options, Cgroups, Specs, time);
        Processes = new ContainerProcesses(Cgroups, Specs, _thread, _events);
        Execs = new ExecEngine(options, _store, _index, rootfs, namespaces, Specs, _shims, Streams, _events, time);

        // Starting, supervising and removing containers.
        var states = new ContainerStates(_store, options.Conditions, time, logger, _ended.Token);
        var health = new ContainerHealth(Execs, _events, options.Conditions, time, _ended.Token);
        _teardown = new ContainerTeardown(_store, _index, _runtime, resources, rootfs, _imageMounts, VolumeUsers, logger);
        _removal = new ContainerRemoval(_store, _index, _teardown, Logs, _events);
        var starter = new ContainerStarter(
            options,
            _store,
            _index,
            resources,
            _etcFiles,
            namespaces,
            Specs,
            seccomp,
            new FirstCompilations(time),
            _runtime,
            _shims,
            Cgroups
        );
        var runs = new ContainerRuns(starter, states, health, Logs, Networking, _removal, _events, time, _ended.Token);
        var monitor = new RunMonitor(_store, _teardown, time, logger, _ended.Token);
        var delays = new RestartDelays(_index, time, _ended.Token);
        var writers = new DataWriters(options, Volumes, _index);
        Freezer = new ContainerFreezer(_runtime, Cgroups, Specs, states, health, writers, _events, time, logger);
        VolumeMoments = new VolumeMoments(Volumes, Freezer, time);
        StandbyRounds = new StandbyRounds(Volumes, VolumeMoments, time);
        VolumeExporter = new VolumeExporter(Volumes, VolumeArchives, VolumeMoments, writers, time);
        Fills = new DataFills(Volumes, VolumeArchives, writers);
        var supervisor = new ContainerSupervisor(
            runs,
            monitor,
            resources,
            delays,
            Freezer.Volumes,
            states,
            _removal,
            _events,
            time,
            logger
        );
        Lifecycle = new ContainerLifecycle(supervisor, Freezer, states, _events, time, logger);
        Leases = new ContainerLeases(_store, _ended.Token);
        var adoption = new RunAdoption(_store, _teardown, resources, Freezer, supervisor, states, _events, time, logger);
        _recovery = new ContainerRecovery(
            _store,
            _index,
            adoption,
            supervisor,
            _teardown,
            _removal,
            states,
            Volumes,
            _volumeMounts,
            logger
        );
    }

    /// <summary>Starts, stops, signals and restarts containers.</summary>
    public ContainerLifecycle Lifecycle { get; }

    public ContainerLeases Leases { get; }

    /// <summary>Pauses and resumes containers.</summary>
    public ContainerFreezer Freezer { get; }

    /// <summary>Attaches clients to containers.</summary>
    public ContainerStreams Streams { get; }
    public ContainerLogs Logs { get; }
    public ContainerNetworking Networking { get; }
    public ContainerFileAccess Files { get; }
    public ContainerProcesses Processes { get; }
    public ContainerUsage Usage { get; }
    public ExecEngine Execs { get; }
    public VolumeStore Volumes { get; }

    public VolumeMoments VolumeMoments { get; }
    public StandbyRounds StandbyRounds { get; }

    public VolumeExporter VolumeExporter { get; }

    public DataFills Fills { get; }
    public VolumeUsers VolumeUsers { get; }
    public VolumeArchives VolumeArchives { get; }
    public EventBus Events { get; }
    public CgroupLayout Cgroups { get; }
    internal SpecWriter Specs { get; }

    /// <summary>Addresses that `host-gateway` stands for in extra hosts.</summary>
    public IReadOnlyList<IPAddress> HostGateways => _etcFiles.HostGateways;

    /// <summary>
    /// Settings of containers whose request does not set them. A change applies to containers created later.
    /// </summary>
    public ContainerDefaults Defaults
    {
        get => _defaults;
        set => _defaults = value;
    }

    /// <summary>The time of the engine's clock.</summary>
    public DateTimeOffset Now => _time.GetUtcNow();

    public IEnumerable<Container> Containers => _index.All;

    /// <summary>
    /// Recovers the containers of earlier daemons: completes interrupted creations and removals, adopts running
    /// containers and records the exits of others. Call it once, before any other method, and then
    /// <see cref="RestartWanted"/>.
    /// </summary>
    public Task RecoverAsync(CancellationToken cancellation) => _recovery.RecoverAsync(cancellation);

    /// <summary>
    /// Starts the containers that their restart policies want running. Call it once, after the leftovers of stopped
    /// containers, such as their networks, have been removed: a later removal would hit the new runs.
    /// </summary>
    public void RestartWanted() => _recovery.RestartWanted();

    /// <summary>Returns a container by its id, its name or a unique prefix of its id.</summary>
    /// <exception cref="EngineException">404: no such container; 400: the prefix is ambiguous.</exception>
    public Container Get(string idOrName) => _index.Get(idOrName);

    public Container? Find(string id) => _index.Find(id);

    /// <summary>Publishes an event of a container with its labels, name and image.</summary>
    public void Publish(Container container, string action, params ReadOnlySpan<(string Name, string Value)> more) =>
        _events.Publish(container, action, more);

    /// <summary>
    /// Returns the version of the default runtime, cached per runtime. Both strings are empty if it cannot be executed.
    /// </summary>
    public async Task<RuntimeVersion> RuntimeVersionAsync(CancellationToken cancellation)
    {
        var program = _options.Runtimes.Default;
        if (_version is { } known && known.Of == program)
        {
            return known.Version;
        }

        try
        {
            var version = await _runtime.VersionAsync(program, cancellation);
            _version = new KnownVersion(program, version);
            return version;
        }
        catch (Exception e) when (e is EngineException or IOException)
        {
            RuntimeVersionUnknown(e, program.Path);
            return new RuntimeVersion("", "");
        }
    }

    /// <summary>Ends the engine. The containers keep running.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 1)
        {
            return;
        }

        await _ended.CancelAsync();
        await Task.WhenAll(Containers.Select(container => container.Forwarded));
        _shims.Dispose();
        _thread.Dispose();
        _ended.Dispose();
    }

    private sealed record KnownVersion(RuntimeProgram Of, RuntimeVersion Version);
}
