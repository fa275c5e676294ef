using System.Collections.Immutable;
using System.Net;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>
/// Creates the network namespaces of containers. The implementation is in the executable, so that the engine and the
/// networking project do not depend on each other.
/// </summary>
public interface IContainerNetwork
{
    /// <summary>
    /// Creates the container's network namespace with all its interfaces, addresses and published ports. An existing
    /// one is adapted to the request.
    /// </summary>
    Task<NetworkSandbox> AttachAsync(NetworkRequest request, CancellationToken cancellation);

    /// <summary>
    /// Removes everything that <see cref="AttachAsync"/> created. Idempotent, also after a restart of the daemon.
    /// </summary>
    Task DetachAsync(string containerId, CancellationToken cancellation);

    /// <summary>Connects a running container to another network.</summary>
    Task<NetworkSandbox> ConnectAsync(string containerId, EndpointRequest endpoint, CancellationToken cancellation);

    /// <summary>Disconnects a running container from a network. Idempotent.</summary>
    Task<NetworkSandbox> DisconnectAsync(string containerId, string networkId, CancellationToken cancellation);

    /// <summary>Changes the name of a running container.</summary>
    /// <param name="names">New DNS names of the container, by network id.</param>
    Task<NetworkSandbox> RenameAsync(
        string containerId,
        string name,
        IReadOnlyDictionary<string, ImmutableArray<string>> names,
        CancellationToken cancellation
    );

    /// <param name="network">Name, id or unique prefix of the id.</param>
    /// <returns>`null` if no network matches, or several do.</returns>
    NetworkIdentity? Find(string network);

    /// <summary>Like <see cref="Find"/>, but also finds cluster networks that this node does not have yet.</summary>
    /// <exception cref="EngineException">No manager responds.</exception>
    Task<NetworkIdentity?> FindAsync(string network, CancellationToken cancellation);

    /// <summary>The host's addresses on the default network, which `host-gateway` stands for.</summary>
    ImmutableArray<IPAddress> HostGateways { get; }

    /// <summary>The host's firewall that drops incoming connections by default, or `null`.</summary>
    Model.NodeFirewall? Firewall { get; }
}

/// <summary>The properties of a network that the engine needs.</summary>
/// <param name="Driver">bridge, host, null...</param>
/// <param name="HasNames">Whether it is user-defined: its containers resolve each other's names, and may request
/// addresses and aliases.</param>
/// <param name="Subnets">Subnets that a user configured, from which addresses can be requested.</param>
public sealed record NetworkIdentity(string Id, string Name, string Driver, bool HasNames, ImmutableArray<IPNetwork> Subnets)
{
    private const int ShortIdLength = 12;

    /// <summary>Returns whether the network was found by a prefix of its id that is short enough to match by chance.</summary>
    public bool IsGuessFor(string input) => input != Name && input.Length < ShortIdLength;
}

/// <param name="Name">Name of the container.</param>
/// <param name="Endpoints">Empty for a namespace with only a loopback interface.</param>
public sealed record NetworkRequest(
    string ContainerId,
    string Name,
    ImmutableArray<EndpointRequest> Endpoints,
    ImmutableArray<PublishedPort> Ports
)
{
    /// <summary>Upstream name servers that are queried from the container's network namespace.</summary>
    public ImmutableArray<IPAddress> NameServers { get; init; } = [];

    /// <summary>Upstream name servers that are queried from the host's network namespace.</summary>
    public ImmutableArray<IPAddress> HostNameServers { get; init; } = [];

    /// <summary>Disables IPv6 in the container, even on networks with IPv6.</summary>
    public bool IsWithoutIPv6 { get; init; }

    /// <summary>Path of the user namespace that owns the network namespace; empty for the daemon's.</summary>
    public string UserNamespace { get; init; } = "";

    /// <summary>
    /// Stack of the container, see <see cref="Model.StackName"/>. Names of the same stack take precedence in DNS.
    /// </summary>
    public string Stack { get; init; } = "";

    /// <summary>The container runs already, and the daemon is still starting, so it cannot ask the managers.</summary>
    public bool IsAdoption { get; init; }
}

/// <param name="Network">Name or id of the network.</param>
/// <param name="Names">Names by which other containers resolve it.</param>
/// <param name="Links">Containers by alias. Only this container resolves the aliases.</param>
/// <param name="LinkName">Name of the interface in the container; empty for the next free one.</param>
public sealed record EndpointRequest(
    string Network,
    IPAddress? Address,
    IPAddress? Address6,
    string MacAddress,
    ImmutableArray<string> Names,
    ImmutableDictionary<string, string> Links,
    int GatewayPriority,
    string LinkName
)
{
    /// <summary>Sysctls of the interface, such as net.ipv4.conf.IFNAME.forwarding=1.</summary>
    public ImmutableArray<string> Sysctls { get; init; } = [];

    /// <summary>Additional addresses, from `--link-local-ip`.</summary>
    public ImmutableArray<IPAddress> LinkLocal { get; init; } = [];
}

/// <param name="HostPort">0 for any free port.</param>
public sealed record PublishedPort(string Protocol, int ContainerPort, IPAddress? HostAddress, int HostPort)
{
    /// <summary>
    /// Last port of a requested range, of which the first free port is used; 0 if a single port is requested.
    /// </summary>
    public int LastHostPort { get; init; }

    /// <summary>Whether the host's firewall must admit its clients.</summary>
    public bool IsGuarded { get; init; }
}

/// <param name="NamespacePath">Path of the network namespace, for setns(2).</param>
public sealed record NetworkSandbox(string NamespacePath, ImmutableArray<NetworkEndpoint> Endpoints, ImmutableArray<PublishedPort> Ports)
{
    /// <summary>Whether the namespace has a name server at 127.0.0.11.</summary>
    public bool HasNameServer { get; init; }
}

/// <param name="Gateway">`null` if the network has no gateway, such as internal networks.</param>
public sealed record NetworkEndpoint(
    string NetworkId,
    string NetworkName,
    string EndpointId,
    IPAddress? Address,
    int PrefixLength,
    IPAddress? Gateway,
    string MacAddress
)
{
    public IPAddress? Address6 { get; init; }
    public int PrefixLength6 { get; init; }
    public IPAddress? Gateway6 { get; init; }
    public ImmutableArray<string> Names { get; init; } = [];
}
