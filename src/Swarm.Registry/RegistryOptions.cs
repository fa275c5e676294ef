using System.Net;

namespace Swarm.Registry;

/// <summary>Limits and trust settings of the registry client.</summary>
public sealed record RegistryOptions
{
    /// <summary>
    /// Hosts (name or name:port) whose certificate is not verified and which may use plain HTTP. This machine's loopback
    /// addresses are always included.
    /// </summary>
    public IReadOnlySet<string> InsecureRegistries { get; init; } = new HashSet<string>();

    /// <summary>Like <see cref="InsecureRegistries"/>, by network address.</summary>
    public IReadOnlyList<IPNetwork> InsecureNetworks { get; init; } = [];

    /// <summary>
    /// Directory with a subdirectory for each registry that has its own certificates, see <see cref="HostTrust"/>.
    /// </summary>
    public string CertificatesFolder { get; init; } = "/etc/docker/certs.d";

    public ProxySettings Proxies { get; init; } = ProxySettings.None;

    /// <summary>Mirrors of Docker Hub. They are tried first, without credentials.</summary>
    public IReadOnlyList<Uri> Mirrors { get; init; } = [];

    /// <summary>The lab of this node, or <c>null</c> outside of labs. A running client keeps its connection to the lab's machine.</summary>
    public LabRoute? Lab { get; init; }

    public TimeSpan ConnectTimeout { get; init; } = Linux.OutgoingHttp.ConnectTimeout;

    /// <summary>Maximum time until the response headers arrive, and between two reads of a body.</summary>
    public TimeSpan StallTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Maximum time until a registry accepts the next part of a blob, and until it has stored a complete one. Long, because
    /// some registries copy a blob of many gigabytes before they respond.
    /// </summary>
    public TimeSpan UploadTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Maximum number of attempts for a request, including the first one.</summary>
    public int Attempts { get; init; } = 5;

    private const int MaxDoublings = 6;

    /// <summary>Delay before the second attempt. It doubles with every further one.</summary>
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromMilliseconds(400);

    /// <summary>Returns the delay after a failed attempt. The attempts are counted from the last progress, starting at 0 or 1.</summary>
    internal TimeSpan DelayAfter(int attempt) => RetryDelay * Math.Pow(2, Math.Clamp(attempt - 1, 0, MaxDoublings));

    /// <summary>Number of concurrent blob downloads (Docker's max-concurrent-downloads).</summary>
    public int ConcurrentDownloads { get; init; } = 3;

    /// <summary>Number of concurrent blob uploads per push (Docker's max-concurrent-uploads).</summary>
    public int ConcurrentUploads { get; init; } = 5;

    internal bool IsInsecure(string host)
    {
        var name = host.StartsWith('[') ? host[1..Math.Max(host.IndexOf(']'), 1)] : host.Split(':')[0];
        return InsecureRegistries.Contains(host)
            || InsecureRegistries.Contains(name)
            || name == "localhost"
            || (
                IPAddress.TryParse(name, out var address)
                && (IPAddress.IsLoopback(address) || InsecureNetworks.Any(network => network.Contains(address)))
            );
    }
}
