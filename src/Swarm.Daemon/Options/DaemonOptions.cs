using System.Collections.Immutable;
using System.Net;
using Microsoft.Extensions.Logging;
using Swarm.Engine.Configuration;
using Swarm.Images.UserNamespaces;
using Swarm.Registry;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Daemon.Options;

/// <summary>Configuration of a node's daemon. Names and meanings follow dockerd's where it has the same setting.</summary>
public sealed record DaemonOptions
{
    /// <summary>Addresses to listen on: unix:///path, tcp://host:port or fd://. At least one.</summary>
    public required IReadOnlyList<string> Hosts { get; init; }

    /// <summary>TLS for TCP hosts, or `null` for none.</summary>
    public DaemonTls? Tls { get; init; }

    /// <summary>TCP without TLS was requested explicitly (--tls=false).</summary>
    public bool PlainTcp { get; init; }

    /// <summary>Group that owns the Unix sockets, or `null` for root. A missing group is an error only if it was requested.</summary>
    public string? SocketGroup { get; init; }

    /// <summary>Whether <see cref="SocketGroup"/> must exist.</summary>
    public bool RequiresSocketGroup { get; init; }

    /// <summary>Directory for state that survives a reboot: images, layers, containers, the cluster's store and this node's keys.</summary>
    public required string DataRoot { get; init; }

    /// <summary>Directory for state that does not survive a reboot: runtime state and the shims' sockets.</summary>
    public required string ExecRoot { get; init; }

    /// <summary>PID file, present while the daemon runs. `null` for none.</summary>
    public string? PidFile { get; init; }

    /// <summary>Parent cgroup of all containers, relative to the root of the hierarchies.</summary>
    public required string CgroupParent { get; init; }

    public required NetworkSettings Network { get; init; }

    /// <summary>OCI runtimes by name.</summary>
    public ImmutableSortedDictionary<string, RuntimeProgram> Runtimes { get; init; } = RuntimeCatalog.Crun.Programs;

    /// <summary>Name of one of <see cref="Runtimes"/>.</summary>
    public string DefaultRuntime { get; init; } = RuntimeCatalog.Crun.DefaultName;

    /// <summary>
    /// User and group whose subordinate IDs containers use: user, uid, user:group, uid:gid or "default". Empty for no remapping.
    /// </summary>
    public string UserNamespaceRemap { get; init; } = "";

    /// <summary>ID map that <see cref="UserNamespaceRemap"/> resolves to on this machine.</summary>
    public IdMap Ids { get; init; } = IdMap.None;

    public ContainerDefaults Containers { get; init; } = new();

    public RegistryOptions Registry { get; init; } = new();

    internal CacheLimits CacheLimits { get; init; } = new();

    /// <summary>
    /// Creating a service does not query the registry for images that this node already has (DOCKER_SERVICE_PREFER_OFFLINE_IMAGE).
    /// </summary>
    public bool PreferOfflineImages { get; init; }

    /// <summary>Maximum number of bytes per second that this node sends to others for images. 0 for no limit.</summary>
    public long ImageUploadRate { get; init; }

    /// <summary>Labels as KEY=value, shown by `info` and available to constraints as engine.labels.KEY.</summary>
    public IReadOnlyList<string> Labels { get; init; } = [];

    /// <summary>Generic resources as KEY=value, from --node-generic-resource.</summary>
    public IReadOnlyList<string> GenericResources { get; init; } = [];

    /// <summary>New address[:port] or interface[:port] of a node that is already in a cluster. `null` keeps the current one.</summary>
    public string? AdvertiseAddress { get; init; }

    /// <summary>Default of --advertise-addr for `swarm init` and `join`. Empty for automatic detection.</summary>
    public string DefaultAdvertiseAddress { get; init; } = "";

    /// <summary>Possible current addresses of managers, as host:port.</summary>
    public IReadOnlyList<string> Peers { get; init; } = [];

    /// <summary>Raft ticks of this manager. 0 uses the cluster's setting.</summary>
    public RaftTicks RaftTicks { get; init; }

    /// <summary>Names of the authorization plugins, in the order in which they check each request.</summary>
    public IReadOnlyList<string> AuthorizationPlugins { get; init; } = [];

    /// <summary>Time for open requests to finish after the daemon was asked to stop.</summary>
    public TimeSpan ShutdownTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>oom_score_adj of this process. `null` leaves it unchanged.</summary>
    public int? OomScoreAdjust { get; init; }

    /// <summary>Address of the metrics endpoint, or `null` for none.</summary>
    public IPEndPoint? Metrics { get; init; }

    /// <summary>Directories of CDI specifications, lowest priority first. Empty disables CDI.</summary>
    public IReadOnlyList<string> CdiFolders { get; init; } = EngineOptions.DefaultCdiFolders;

    /// <summary>Folders that bind mounts find at another path.</summary>
    public IReadOnlyList<BindFolder> BindFolders { get; init; } = [];

    public IReadOnlyDictionary<string, bool> Features { get; init; } = new Dictionary<string, bool>();
    public bool Debug { get; init; }

    /// <summary>Minimum log level. Ignored if <see cref="Debug"/> is set.</summary>
    public LogLevel LogLevel { get; init; } = LogLevel.Information;
    public bool JsonLogs { get; init; }
    public bool Experimental { get; init; }

    /// <summary>Limitations of the given flags compared with Docker, logged at startup.</summary>
    public IReadOnlyList<string> Limitations { get; init; } = [];

    /// <summary>A sentence for each value of the configuration file that has no effect.</summary>
    public IReadOnlyList<string> IgnoredInFile { get; init; } = [];

    /// <summary>Reads the configuration again for a reload. The running daemon applies only the settings that it can change.</summary>
    public Func<DaemonOptions>? Reload { get; init; }
}

/// <summary>TLS settings of TCP hosts.</summary>
/// <param name="Authority">PEM file of the CAs that sign client certificates, or `null` for the machine's trust store.</param>
/// <param name="VerifiesClients">Clients must present a certificate.</param>
public sealed record DaemonTls(string? Authority, string Certificate, string Key, bool VerifiesClients);
