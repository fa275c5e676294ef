using Swarm.Images.UserNamespaces;

namespace Swarm.Engine.Configuration;

/// <summary>The paths and settings of a node's engine. Engines on the same host must not share any path.</summary>
public sealed record EngineOptions
{
    /// <summary>Folder for persistent data: containers, volumes and images.</summary>
    public required string DataRoot { get; init; }

    /// <summary>
    /// Folder for data that a reboot may delete: bundles, shim sockets and the runtime's state. Preferably on a tmpfs.
    /// </summary>
    public required string ExecRoot { get; init; }

    /// <summary>Is told when the state of a container cannot be written.</summary>
    public Model.ConditionBoard Conditions { get; init; } = new(TimeProvider.System);

    /// <summary>Parent of the containers' cgroups.</summary>
    public string CgroupParent { get; init; } = "/swarm";

    /// <summary>Whether other nodes run on this machine, whose load is not this node's.</summary>
    public bool SharesMachine { get; init; }

    /// <summary>OCI runtimes that containers can select.</summary>
    public RuntimeCatalog Runtimes { get; init; } = RuntimeCatalog.Crun;

    /// <summary>The program that runs as a shim, with its first arguments.</summary>
    public required IReadOnlyList<string> ShimCommand { get; init; }

    /// <summary>Name of the node in `docker info`, and hostname of containers on the host's network.</summary>
    public string NodeName { get; init; } = Environment.MachineName;

    /// <summary>Defaults for settings that a container does not set.</summary>
    public ContainerDefaults Defaults { get; init; } = new();

    /// <summary>
    /// Mapping of container users to host users. It cannot change for a data root, whose files are stored with host
    /// ids.
    /// </summary>
    public IdMap Ids { get; init; } = IdMap.None;

    /// <summary>Folders with CDI files, lowest priority first; empty to disable CDI devices.</summary>
    public IReadOnlyList<string> CdiFolders { get; init; } = DefaultCdiFolders;

    /// <summary>Docker's default folders.</summary>
    /// <summary>Folders that bind mounts find at another path.</summary>
    public IReadOnlyList<BindFolder> BindFolders { get; init; } = [];

    public DockerPaths? DockerPaths { get; init; }

    public static IReadOnlyList<string> DefaultCdiFolders { get; } = ["/etc/cdi", "/var/run/cdi"];

    internal string UserNamespacesPath => Path.Combine(ExecRoot, "userns");
    internal string ContainersPath => Path.Combine(DataRoot, "containers");
    internal string VolumesPath => Path.Combine(DataRoot, "volumes");
    internal string BundlesPath => Path.Combine(ExecRoot, "shims");
    internal string RuntimeStatePath => Path.Combine(ExecRoot, "runtime");
    internal string SharedMemoryPath => Path.Combine(ExecRoot, "shm");
    internal string SubpathsPath => Path.Combine(ExecRoot, "subpaths");

    /// <summary>Volatile, because a filter allows only the system calls that the machine's libseccomp knew when it was compiled.</summary>
    internal string SeccompPath => Path.Combine(ExecRoot, "seccomp");
}
