namespace Swarm.Api.Daemon;

/// <summary>The part of the daemon's configuration that <c>docker info</c> shows.</summary>
public sealed record ConfiguredFacts
{
    public IReadOnlyList<string> Labels { get; init; } = [];
    public bool Debug { get; init; }
    public bool Experimental { get; init; }
    public string LogDriver { get; init; } = "json-file";

    /// <summary>"1" or "2".</summary>
    public string CgroupDriver { get; init; } = "cgroupfs";
    public string CgroupVersion { get; init; } = "2";

    /// <summary>Path and arguments of each OCI runtime, by name.</summary>
    public IReadOnlyDictionary<string, (string Path, IReadOnlyList<string> Arguments)> Runtimes { get; init; } =
        new Dictionary<string, (string, IReadOnlyList<string>)> { ["crun"] = ("crun", []) };
    public string DefaultRuntime { get; init; } = "crun";
    public IReadOnlyList<string> Mirrors { get; init; } = [];

    /// <summary>Host names, with or without a port.</summary>
    public IReadOnlyList<string> InsecureRegistries { get; init; } = [];

    /// <summary>Networks in CIDR notation. The loopback networks are always added.</summary>
    public IReadOnlyList<string> InsecureNetworks { get; init; } = [];

    /// <summary>The proxy's URL without credentials.</summary>
    public string HttpProxy { get; init; } = "";

    /// <inheritdoc cref="HttpProxy"/>
    public string HttpsProxy { get; init; } = "";
    public string NoProxy { get; init; } = "";

    /// <summary>Security options in Docker's format, such as name=seccomp,profile=builtin.</summary>
    public IReadOnlyList<string> SecurityOptions { get; init; } = ["name=seccomp,profile=builtin"];

    /// <summary>Base address and prefix length of each pool. If empty, Docker's defaults apply.</summary>
    public IReadOnlyList<(string Base, int Size)> AddressPools { get; init; } = [];
    public IReadOnlyList<string> AuthorizationPlugins { get; init; } = [];
    public string InitBinary { get; init; } = "docker-init";

    /// <summary>Directories with CDI specifications. If empty, CDI is disabled.</summary>
    public IReadOnlyList<string> CdiFolders { get; init; } = [];

    /// <summary>Whether the kernel can limit the memory of containers.</summary>
    public bool LimitsMemory { get; init; } = true;

    /// <summary>Fully qualified names of the CDI devices that are currently available.</summary>
    public IReadOnlyList<string> CdiDevices { get; init; } = [];
    public IReadOnlyList<string> CdiWarnings { get; init; } = [];

    /// <summary>
    /// Whether the host forwards IP packets. It is <c>false</c> if --ip-forward=false left forwarding disabled.
    /// </summary>
    public bool Forwards { get; init; } = true;
}
