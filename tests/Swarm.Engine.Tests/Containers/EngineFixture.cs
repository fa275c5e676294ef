using System.Collections.Immutable;
using System.Net;
using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Engine.Configuration;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Logs;
using Swarm.Engine.Tests.Shim;
using Swarm.Images;
using Swarm.Images.Events;
using Swarm.Images.Images;
using Swarm.Images.Layers;
using Swarm.Model;

namespace Swarm.Engine.Tests.Containers;

/// <summary>
/// An engine in its own folder, with real shims, a real runtime and busybox as the only image. It can be restarted.
/// </summary>
public sealed class EngineFixture : IAsyncDisposable
{
    public const string Busybox = "/usr/bin/busybox";
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private readonly string _root = Directory.CreateTempSubdirectory("engine-test").FullName;

    private EngineFixture() { }

    public ContainerEngine Engine { get; private set; } = null!;

    internal ContainerStore Store => new(Options);

    public EngineOptions Options =>
        new()
        {
            DataRoot = Path.Combine(_root, "data"),
            ExecRoot = Path.Combine(_root, "exec"),
            CgroupParent = "/" + Path.GetFileName(_root),
            ShimCommand = ShimEntry.Command,
        };

    /// <summary>Called when a root is mounted, for example while a container with a new volume is created.</summary>
    public Action RootMounted { get; set; } = () => { };

    internal IRootfsStore Roots => new PlainRoots(Path.Combine(_root, "roots"), () => RootMounted());

    private Func<EngineOptions, EngineOptions> Change { get; init; } = options => options;

    private TimeProvider Time { get; init; } = TimeProvider.System;

    private ILogger<ContainerEngine> Log { get; init; } = NullLogger<ContainerEngine>.Instance;

    /// <param name="change">Changes the options of the engine.</param>
    /// <param name="time">`null` for the system clock.</param>
    /// <param name="log">`null` for no log.</param>
    public static async Task<EngineFixture> StartAsync(
        Func<EngineOptions, EngineOptions>? change = null,
        TimeProvider? time = null,
        ILogger<ContainerEngine>? log = null
    )
    {
        Requires.Root();
        Requires.Programs("/usr/bin/crun", Busybox);
        var fixture = new EngineFixture
        {
            Change = change ?? (options => options),
            Time = time ?? TimeProvider.System,
            Log = log ?? NullLogger<ContainerEngine>.Instance,
        };
        await fixture.RestartAsync();
        return fixture;
    }

    /// <summary>Starts a new engine on the same folders, without any state in memory, as after a kill.</summary>
    public async Task RestartAsync()
    {
        if (Engine is not null)
        {
            await Engine.DisposeAsync();
        }

        Engine = new ContainerEngine(Change(Options), new OneImage(), Roots, new NoNetwork(), new EventBus(Time), Time, new Random(1), Log);
        await Engine.RecoverAsync(CancellationToken.None);
        Engine.RestartWanted();
    }

    public Task<Container> CreateAsync(string script, HostConfig? host = null, bool stdin = false) =>
        Engine.CreateAsync(
            "",
            new ContainerCreateRequest
            {
                Image = "busybox",
                Cmd = ["/bin/busybox", "sh", "-c", script],
                OpenStdin = stdin,
                StdinOnce = stdin,
                HostConfig = (host ?? new HostConfig()) with { NetworkMode = "host" },
            },
            CancellationToken.None
        );

    public async Task<Container> RunAsync(string script, HostConfig? host = null, bool stdin = false)
    {
        var container = await CreateAsync(script, host, stdin);
        await Engine.Lifecycle.StartAsync(container, CancellationToken.None);
        return container;
    }

    /// <summary>Runs a container until it exits, and returns its output.</summary>
    public async Task<(int ExitCode, string Output)> RunToEndAsync(string script, HostConfig host) =>
        await RunToEndAsync(await CreateAsync(script, host));

    /// <inheritdoc cref="RunToEndAsync(string, HostConfig)"/>
    public async Task<(int ExitCode, string Output)> RunToEndAsync(ContainerCreateRequest request) =>
        await RunToEndAsync(await Engine.CreateAsync("", request, CancellationToken.None));

    private async Task<(int ExitCode, string Output)> RunToEndAsync(Container container)
    {
        var exit = container.NextExit;
        await Engine.Lifecycle.StartAsync(container, CancellationToken.None);
        var code = (await exit.WaitAsync(Deadline)).ExitCode;
        var everything = new LogRequest(true, true, Follow: false, Timestamps: false, null, null, null);
        var text = new StringBuilder();
        await foreach (var line in Engine.Logs.Open(container).ReadAsync(everything, CancellationToken.None))
        {
            text.Append(Encoding.UTF8.GetString(line.Text.Span));
        }

        return (code, text.ToString());
    }

    public static Task UntilAsync(string what, Func<bool> holds) => Eventually.HoldsAsync(what, holds);

    /// <summary>Returns all files and folders of the engine whose names contain the id.</summary>
    public IEnumerable<string> TracesOf(string id) =>
        Directory.EnumerateFileSystemEntries(_root, "*" + id + "*", SearchOption.AllDirectories);

    public async ValueTask DisposeAsync()
    {
        foreach (var container in Engine.Containers)
        {
            await Engine.RemoveAsync(container, force: true, removeVolumes: true, CancellationToken.None);
        }

        await Engine.DisposeAsync();
        foreach (var folder in new[] { Options.DataRoot, Options.ExecRoot })
        {
            if (File.ReadLines("/proc/self/mountinfo").Any(line => line.Split(' ')[4] == folder))
            {
                Linux.MountNamespace.DetachLazy(folder);
            }
        }

        Directory.Delete(_root, recursive: true);
        foreach (var hierarchy in Directory.EnumerateDirectories("/sys/fs/cgroup").Append("/sys/fs/cgroup"))
        {
            var group = hierarchy + Options.CgroupParent;
            if (Directory.Exists(group))
            {
                Directory.Delete(group);
            }
        }
    }

    private sealed class OneImage : IImageStore
    {
        private static readonly Image Only = new() { Id = "sha256:" + new string('1', 64), Config = new ImageConfig() };

        public Image? Find(string idOrReference) => idOrReference == "busybox" ? Only : null;

        public Task<Image> PullAsync(
            string reference,
            string? registryAuth,
            Action<PullProgress>? progress,
            CancellationToken cancellation
        ) => throw EngineException.NotFound("no registry here");

        Image? IImageStore.Find(string idOrReference, ImagePlatform? platform) => Find(idOrReference);
    }

    private sealed class NoNetwork : IContainerNetwork
    {
        public Task<NetworkSandbox> AttachAsync(NetworkRequest request, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task DetachAsync(string containerId, CancellationToken cancellation) => Task.CompletedTask;

        public Task<NetworkSandbox> ConnectAsync(string containerId, EndpointRequest endpoint, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task<NetworkSandbox> DisconnectAsync(string containerId, string networkId, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task<NetworkSandbox> RenameAsync(
            string containerId,
            string name,
            IReadOnlyDictionary<string, ImmutableArray<string>> names,
            CancellationToken cancellation
        ) => throw new NotSupportedException();

        public NetworkIdentity? Find(string network) => null;

        public ImmutableArray<IPAddress> HostGateways => [];

        Task<NetworkIdentity?> IContainerNetwork.FindAsync(string network, CancellationToken cancellation) =>
            Task.FromResult(Find(network));

        NodeFirewall? IContainerNetwork.Firewall => null;
    }

    private sealed class PlainRoots(string folder, Action mounted) : IRootfsStore
    {
        public void Create(string containerId, IReadOnlyList<string> diffIds)
        {
            var bin = Directory.CreateDirectory(Path.Combine(folder, containerId, "bin")).FullName;
            File.Copy(Busybox, Path.Combine(bin, "busybox"));
            foreach (var name in new[] { "proc", "sys", "dev", "etc", "tmp" })
            {
                Directory.CreateDirectory(Path.Combine(folder, containerId, name));
            }
        }

        public string Mount(string containerId)
        {
            mounted();
            return Path.Combine(folder, containerId);
        }

        public void Unmount(string containerId) { }

        public IReadOnlyDictionary<string, string>? Describe(string containerId) => null;

        public RootfsFolders Folders(string containerId)
        {
            var root = Path.Combine(folder, containerId);
            if (!Directory.Exists(root))
            {
                throw EngineException.NotFound($"No such container: {containerId}");
            }

            return new(root, []);
        }

        public void Remove(string containerId)
        {
            if (Directory.Exists(Path.Combine(folder, containerId)))
            {
                Directory.Delete(Path.Combine(folder, containerId), recursive: true);
            }
        }
    }
}
