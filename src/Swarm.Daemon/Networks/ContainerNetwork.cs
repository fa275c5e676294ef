using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Swarm.Engine.Containers;
using Swarm.Images;
using Swarm.Model;
using Swarm.Networking;
using Swarm.Networking.Bridge;
using Swarm.Networking.Networks;
using Swarm.Networking.Ports;
using Swarm.Networking.Sandboxes;
using Swarm.Rpc.Dispatch;
using EndpointRequest = Swarm.Engine.Containers.EndpointRequest;
using NetworkEndpoint = Swarm.Engine.Containers.NetworkEndpoint;

namespace Swarm.Daemon.Networks;

/// <summary>
/// Connects containers to the networks of this node and of the cluster. The managers assign addresses on cluster
/// networks. Tasks already have theirs; for a standalone container, this class requests an attachment and releases it
/// when the container stops.
/// </summary>
internal sealed class ContainerNetwork(
    BridgeNetworks networks,
    IClusterNetworks cluster,
    LocalAttachments attachments,
    ConditionBoard conditions
) : IContainerNetwork
{
    private const string LostTopic = "lost network";

    public ImmutableArray<IPAddress> HostGateways =>
        networks.Records.TryGetValue(networks.DefaultId, out var bridge)
            ? [.. bridge.Pools.Select(pool => pool.Gateway).OfType<IPAddress>()]
            : [IPAddress.Loopback];

    public Model.NodeFirewall? Firewall => networks.OtherFirewalls.Incoming;

    public async Task<NetworkSandbox> AttachAsync(NetworkRequest request, CancellationToken cancellation)
    {
        var wanted = new List<Networking.Sandboxes.EndpointRequest>();
        var lost = new List<string>();
        try
        {
            foreach (var endpoint in EndpointsOf(request))
            {
                if (!request.IsAdoption)
                {
                    wanted.Add(await ToRequestAsync(request.ContainerId, request.Name, endpoint, cancellation));
                }
                else if (await AdoptedRequestAsync(request, endpoint, cancellation) is { } held)
                {
                    wanted.Add(held);
                }
                else
                {
                    lost.Add(endpoint.Network);
                    conditions.Raise(LossOf(request, lost));
                }
            }

            return Sandbox(
                await NetworkFaults.CatchAsync(() =>
                    networks.AttachAsync(
                        new SandboxRequest(request.ContainerId, request.Name, [.. wanted], wanted.Count > 0 ? Mappings(request.Ports) : [])
                        {
                            Resolver = new ResolverSettings(request.NameServers, request.HostNameServers),
                            UserNamespace = request.UserNamespace,
                            IsWithoutIPv6 = request.IsWithoutIPv6,
                            Stack = request.Stack,
                        },
                        cancellation
                    )
                )
            );
        }
        catch (Exception error)
        {
            await ReleaseAsync(attachments.Of(request.ContainerId), CancellationToken.None);
            if (error is EngineException refusal)
            {
                throw new EngineException(refusal.Status, $"failed to set up container networking: {refusal.Message}", refusal);
            }

            throw;
        }
    }

    /// <summary>
    /// Returns the networks to connect. Without a default network (--bridge=none), such a container gets only a
    /// loopback interface, as in Docker.
    /// </summary>
    private IEnumerable<EndpointRequest> EndpointsOf(NetworkRequest request) =>
        networks.Records.ContainsKey(networks.DefaultId)
            ? request.Endpoints
            : request.Endpoints.Where(endpoint => endpoint.Network != NetworkRecord.Bridge);

    public async Task DetachAsync(string containerId, CancellationToken cancellation)
    {
        conditions.Clear(LostTopic, containerId);
        await networks.DetachAsync(containerId, cancellation);
        await ReleaseAsync(attachments.Of(containerId), cancellation);
    }

    public async Task<NetworkSandbox> ConnectAsync(string containerId, EndpointRequest endpoint, CancellationToken cancellation)
    {
        var name = networks.Sandboxes.TryGetValue(containerId, out var sandbox) ? sandbox.Name : containerId;
        var before = attachments.Of(containerId).ToList();
        try
        {
            var request = await ToRequestAsync(containerId, name, endpoint, cancellation);
            var connected = await NetworkFaults.CatchAsync(() => networks.ConnectAsync(containerId, request, cancellation));
            conditions.Clear(LostTopic, containerId);
            return Sandbox(connected);
        }
        catch
        {
            await ReleaseAsync(attachments.Of(containerId).Except(before), CancellationToken.None);
            throw;
        }
    }

    public async Task<NetworkSandbox> DisconnectAsync(string containerId, string networkId, CancellationToken cancellation)
    {
        var sandbox = Sandbox(await NetworkFaults.CatchAsync(() => networks.DisconnectAsync(containerId, networkId, cancellation)));
        await ReleaseAsync(attachments.Of(containerId).Where(attachment => attachment.NetworkId == networkId), cancellation);
        return sandbox;
    }

    public async Task<NetworkSandbox> RenameAsync(
        string containerId,
        string name,
        IReadOnlyDictionary<string, ImmutableArray<string>> names,
        CancellationToken cancellation
    )
    {
        var sandbox = Sandbox(await NetworkFaults.CatchAsync(() => networks.RenameAsync(containerId, name, names, cancellation)));
        foreach (var attachment in attachments.Of(containerId).Where(attachment => names.ContainsKey(attachment.NetworkId)).ToList())
        {
            await UpdateNamesAsync(attachment, names[attachment.NetworkId], cancellation);
        }

        return sandbox;
    }

    public NetworkIdentity? Find(string network)
    {
        try
        {
            var record = NetworkLookup.Get(networks.Records, network);
            return new NetworkIdentity(
                record.Id,
                record.Name,
                record.Driver,
                record.HasNames || record.IsOverlay,
                [.. record.Pools.Where(pool => pool.IsAsked).Select(pool => pool.Subnet)]
            );
        }
        catch (NetworkFault)
        {
            return null;
        }
    }

    public async Task<NetworkIdentity?> FindAsync(string network, CancellationToken cancellation)
    {
        if (await FindOnNodeAsync(network, cancellation) is { } known)
        {
            return known;
        }

        if (await cluster.FindAsync(network, cancellation) is not { } found)
        {
            return null;
        }

        var subnets = found.KnownPools.Select(pool => pool.Subnet).Where(subnet => subnet.Length > 0).Select(IPNetwork.Parse);
        return new NetworkIdentity(found.Id, found.Annotations.Name, found.DriverName, HasNames: true, [.. subnets]);
    }

    /// <summary>The name of a network of the cluster wins over the prefix of an id on this node.</summary>
    private async Task<NetworkIdentity?> FindOnNodeAsync(string network, CancellationToken cancellation)
    {
        var known = Find(network);
        if (known?.IsGuessFor(network) == true && (await cluster.FindAsync(network, cancellation))?.Annotations.Name == network)
        {
            return null;
        }

        return known;
    }

    /// <summary>
    /// Creates the request to connect a container to a network. On a cluster network, a standalone container needs an
    /// attachment, which is requested if there is none yet.
    /// </summary>
    private async Task<Networking.Sandboxes.EndpointRequest> ToRequestAsync(
        string containerId,
        string name,
        EndpointRequest endpoint,
        CancellationToken cancellation
    )
    {
        var known = await FindOnNodeAsync(endpoint.Network, cancellation);
        if (await HeldRequestAsync(containerId, name, endpoint, known, cancellation) is { } held)
        {
            return held;
        }

        IPAddress?[] asked = [endpoint.Address, endpoint.Address6];
        using var pending = attachments.Begin();
        var attached = await cluster.AttachAsync(
            containerId,
            known?.Id ?? endpoint.Network,
            [.. asked.OfType<IPAddress>()],
            endpoint.Names,
            assigned => pending.Set(AttachmentOf(containerId, assigned)),
            cancellation
        ) ?? throw EngineException.NotFound($"network {endpoint.Network} not found");
        var attachment = AttachmentOf(containerId, attached);
        attachments.Put(attachment);
        return Request(endpoint, attachment);
    }

    /// <summary>An adopted container keeps the interfaces that it has. Returns <c>null</c> for a network that it has lost.</summary>
    private async Task<Networking.Sandboxes.EndpointRequest?> AdoptedRequestAsync(
        NetworkRequest request,
        EndpointRequest endpoint,
        CancellationToken cancellation
    )
    {
        var known = Find(endpoint.Network);
        var isConnected = known is not null && networks.Sandboxes.GetValueOrDefault(request.ContainerId)?.On(known.Id) is not null;
        if (!isConnected && known?.IsGuessFor(endpoint.Network) == true)
        {
            return null;
        }

        var held = await HeldRequestAsync(request.ContainerId, request.Name, endpoint, known, cancellation);
        return isConnected ? held ?? Request(endpoint) : held;
    }

    private static Condition LossOf(NetworkRequest request, List<string> lost) =>
        Condition.Warning(
            LostTopic,
            request.ContainerId,
            $"container {request.Name.TrimStart('/')} runs without its network {string.Join(", ", lost)}",
            "restart or replace the container. If the network is gone, stop the container and disconnect it first"
        );

    /// <summary>Returns <c>null</c> if the container needs a new attachment from the managers.</summary>
    private async Task<Networking.Sandboxes.EndpointRequest?> HeldRequestAsync(
        string containerId,
        string name,
        EndpointRequest endpoint,
        NetworkIdentity? known,
        CancellationToken cancellation
    )
    {
        if (IsLocal(known) || IsTask(known, name, endpoint))
        {
            return Request(endpoint);
        }

        if (
            known is not null
            && attachments.Of(containerId, known.Id) is { } existing
            && networks.Tables.GetValueOrDefault(known.Id)?.Endpoints.ContainsKey(existing.TaskId) == true
        )
        {
            await UpdateNamesAsync(existing, endpoint.Names, cancellation); // the daemon may have stopped while it renamed the container
            return Request(endpoint, existing);
        }

        return null;
    }

    private static ContainerAttachment AttachmentOf(string containerId, AttachedNetwork attached) =>
        new()
        {
            TaskId = attached.TaskId,
            ContainerId = containerId,
            NetworkId = attached.Network.Id,
            Addresses = attached.Attachment.Addresses,
            Names = attached.Attachment.Aliases,
        };

    /// <summary>Returns whether the network is local to this node.</summary>
    private bool IsLocal(NetworkIdentity? network) =>
        network is not null && networks.Records.GetValueOrDefault(network.Id) is { IsOverlay: false, IsOfCluster: false };

    /// <summary>Returns whether the container belongs to a task, which already has its address and name in the network's table.</summary>
    private bool IsTask(NetworkIdentity? network, string name, EndpointRequest endpoint) =>
        network is not null
        && networks.Tables.TryGetValue(network.Id, out var table)
        && table.Endpoints.Values.Any(one =>
            one.ServiceId.Length > 0
            && one.Names.FirstOrDefault() == name
            && one.Addresses.Select(Address).All(address => address.Equals(endpoint.Address) || address.Equals(endpoint.Address6))
        );

    /// <summary>Saves the names before sending them, so that a later session can repeat what the managers missed.</summary>
    private async Task UpdateNamesAsync(ContainerAttachment attachment, ImmutableArray<string> names, CancellationToken cancellation)
    {
        if (!attachment.Names.SequenceEqual(names))
        {
            var renamed = attachment with { Names = names };
            attachments.Put(renamed);
            await cluster.RenameAsync(renamed, cancellation);
        }
    }

    private async Task ReleaseAsync(IEnumerable<ContainerAttachment> released, CancellationToken cancellation)
    {
        foreach (var attachment in released.ToList())
        {
            attachments.Remove(attachment);
            await cluster.DetachAsync(attachment.ContainerId, attachment.NetworkId, cancellation);
        }
    }

    private static Networking.Sandboxes.EndpointRequest Request(EndpointRequest endpoint) =>
        new(endpoint.Network)
        {
            Address = endpoint.Address,
            Address6 = endpoint.Address6,
            Mac = endpoint.MacAddress,
            LinkName = endpoint.LinkName,
            Sysctls = endpoint.Sysctls,
            LinkLocal = endpoint.LinkLocal,
            Names = endpoint.Names,
            Links = endpoint.Links.ToImmutableSortedDictionary(),
            GatewayPriority = endpoint.GatewayPriority,
        };

    private static Networking.Sandboxes.EndpointRequest Request(EndpointRequest endpoint, ContainerAttachment attachment) =>
        Request(endpoint) with
        {
            Network = attachment.NetworkId,
            Address = attachment.Addresses.IsEmpty
                ? endpoint.Address
                : attachment.Addresses.Select(Address).FirstOrDefault(address => address.AddressFamily == AddressFamily.InterNetwork),
            Address6 = attachment.Addresses.IsEmpty
                ? endpoint.Address6
                : attachment.Addresses.Select(Address).FirstOrDefault(address => address.AddressFamily == AddressFamily.InterNetworkV6),
        };

    private static IPAddress Address(string cidr) => IPAddress.Parse(cidr.Split('/')[0]);

    private NetworkSandbox Sandbox(ContainerSandbox sandbox)
    {
        var records = networks.Records;
        return new NetworkSandbox(
            networks.NamespacePath(sandbox.ContainerId),
            [
                .. sandbox
                    .Endpoints.Where(endpoint => !IsGatewayBridge(sandbox, endpoint))
                    .Select(endpoint => new NetworkEndpoint(
                        endpoint.NetworkId,
                        records[endpoint.NetworkId].Name,
                        endpoint.EndpointId,
                        endpoint.Address,
                        endpoint.PrefixLength,
                        endpoint.Gateway,
                        endpoint.MacText
                    )
                    {
                        Address6 = endpoint.Address6,
                        PrefixLength6 = endpoint.PrefixLength6,
                        Gateway6 = endpoint.Gateway6,
                        Names = endpoint.Names,
                    }),
            ],
            [.. sandbox.Ports.Select(port => new PublishedPort(port.Protocol, port.ContainerPort, port.HostAddress, port.HostPort))]
        )
        {
            HasNameServer = sandbox.Endpoints.Any(endpoint => records[endpoint.NetworkId].HasNames),
        };
    }

    /// <summary>
    /// Returns whether the endpoint is the gateway bridge of a container on cluster networks. Docker does not list it
    /// either.
    /// </summary>
    private bool IsGatewayBridge(ContainerSandbox sandbox, BridgeEndpoint endpoint) =>
        networks.Records[endpoint.NetworkId] is { Name: NetworkRecord.Gateway } or { IsForOverlays: true }
        && sandbox.Endpoints.Any(other => networks.Records[other.NetworkId].IsOverlay);

    private static ImmutableArray<PortMapping> Mappings(ImmutableArray<PublishedPort> ports) =>
        [
            .. ports.Select(port => new PortMapping(port.Protocol, port.ContainerPort, port.HostAddress, port.HostPort)
            {
                LastHostPort = port.LastHostPort,
                IsGuarded = port.IsGuarded,
            }),
        ];
}
