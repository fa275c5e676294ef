using System.Net;
using System.Net.NetworkInformation;
using Swarm.Linux;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;
using Swarm.Networking.Overlay;
using Swarm.Networking.Sandboxes;

namespace Swarm.Networking.Bridge;

/// <summary>Connects container namespaces to networks: allocates the addresses and creates the links.</summary>
internal sealed class SandboxEndpoints(
    RouteSocket host,
    LiveNetworks networks,
    SandboxStore sandboxes,
    OverlayLinks overlays,
    Random random
)
{
    private readonly AddressMemory _lastAddresses = new();

    /// <summary>Returns the sandbox with an endpoint on one more network.</summary>
    /// <exception cref="NetworkFault">No address is free, or the request does not fit the network.</exception>
    public ContainerSandbox Connect(
        ContainerSandbox sandbox,
        LiveNetwork network,
        EndpointRequest request,
        NetworkNamespace ns,
        RouteSocket inside
    )
    {
        if (network.Record.IsOverlay && request.Mac.Length > 0)
        {
            throw new NetworkFault(
                NetworkFaultKind.Unsupported,
                $"cannot set a MAC address on network {network.Record.Name}: on overlay networks it is derived from the IP address"
            );
        }

        var last = _lastAddresses.Of(sandbox.ContainerId, network.Id);
        var address = network.Take(ipv6: false, request.Address, last.Address);
        IPAddress? address6 = null;
        try
        {
            // A container without IPv6 joins a dual-stack network by its IPv4 address alone.
            var takesIPv6 = address is null || network.Record.PoolOf(ipv6: true) is null || !SandboxLinks.IsWithoutIPv6(ns);
            address6 = takesIPv6 ? network.Take(ipv6: true, request.Address6, last.Address6) : null;
            var endpoint = Describe(sandbox, network, request, address, address6);
            if (network.Record.IsMacvlan)
            {
                network.Link = MacvlanParent.Ensure(host, network.Record, network.Settings.Mtu);
            }

            SandboxLinks.Connect(ns, inside, network, endpoint, request);
            AddToOverlay(network, endpoint);
            _lastAddresses.Remember(endpoint);
            return sandbox with { Endpoints = sandbox.Endpoints.Add(endpoint) };
        }
        catch
        {
            network.Release(address);
            network.Release(address6);
            throw;
        }
    }

    /// <summary>
    /// Returns the sandbox without the endpoint, after deleting its links and releasing its addresses.
    /// </summary>
    public ContainerSandbox Disconnect(ContainerSandbox sandbox, BridgeEndpoint endpoint)
    {
        if (networks.IsMacvlan(endpoint))
        {
            DeleteMacvlan(endpoint);
        }
        else
        {
            networks[endpoint.NetworkId].Route.TryDeleteLink(endpoint.HostLink);
        }

        overlays.RemoveLocal(endpoint.NetworkId, endpoint.Mac);
        Release(endpoint);
        return sandbox with { Endpoints = sandbox.Endpoints.Remove(endpoint) };
    }

    /// <summary>Points the container's default routes at its gateway endpoints.</summary>
    public void SetRoutes(ContainerSandbox sandbox, RouteSocket inside) =>
        SandboxLinks.SetDefaultRoutes(inside, networks.GatewayOf(sandbox, ipv6: false), networks.GatewayOf(sandbox, ipv6: true));

    /// <summary>Returns whether the namespace and all of its links still exist.</summary>
    public bool AreComplete(ContainerSandbox sandbox) =>
        sandboxes.HasNamespace(sandbox.ContainerId)
        && sandbox.Endpoints.All(endpoint =>
            networks.Find(endpoint.NetworkId) is { } network
            && (
                network.Record.IsMacvlan
                    ? HasMacvlan(endpoint)
                    : network.Route.FindLink(endpoint.HostLink)?.MasterIndex == network.Link.Index
            )
        );

    /// <summary>
    /// Takes over the links and addresses of a container that an earlier run attached. Returns false, with nothing
    /// reserved, if a link is gone or an address is taken.
    /// </summary>
    public bool TryRestore(ContainerSandbox sandbox)
    {
        if (!sandbox.Endpoints.All(endpoint => networks.IsMacvlan(endpoint) ? HasMacvlan(endpoint) : TryReattach(endpoint)))
        {
            return false;
        }

        var reserved = sandbox.Endpoints.TakeWhile(endpoint => networks[endpoint.NetworkId].TryReserve(endpoint)).ToList();
        if (reserved.Count < sandbox.Endpoints.Length)
        {
            reserved.ForEach(Release);
            return false;
        }

        foreach (var endpoint in sandbox.Endpoints)
        {
            _lastAddresses.Remember(endpoint);
        }

        return true;
    }

    /// <summary>
    /// Makes the host's side of the link a port of the network's bridge again, if the bridge was created again.
    /// </summary>
    /// <returns>False if the network or the link is gone.</returns>
    public bool TryReattach(BridgeEndpoint endpoint)
    {
        if (networks.Find(endpoint.NetworkId) is not { } network || network.Route.FindLink(endpoint.HostLink) is not { } link)
        {
            return false;
        }

        if (link.MasterIndex != network.Link.Index)
        {
            network.Route.SetMaster(link.Name, network.Link.Name);
            SandboxLinks.SetPortOptions(network, endpoint);
        }

        // The MTU of an overlay network changes with its encryption. Open TCP connections follow that of their link.
        if (network.Record.IsOverlay && link.Mtu != network.Link.Mtu && sandboxes.HasNamespace(endpoint.ContainerId))
        {
            using var ns = NetworkNamespace.Open(sandboxes.NamespacePath(endpoint.ContainerId));
            using var inside = RouteSocket.In(ns);

            // The container may have renamed its link.
            foreach (var inner in inside.Links().Where(inner => inner.Mac.Equals(endpoint.Mac)))
            {
                inside.SetMtu(inner.Name, network.Link.Mtu);
                network.Route.SetMtu(link.Name, network.Link.Mtu);
            }
        }

        AddToOverlay(network, endpoint);
        return true;
    }

    /// <summary>
    /// Stops all traffic of an endpoint before its namespace is deleted. The kernel keeps the namespace while one of
    /// its connections waits for an answer, a minute or more, and another container may have the address by then.
    /// </summary>
    public void CutOff(BridgeEndpoint endpoint)
    {
        if (networks.IsMacvlan(endpoint))
        {
            if (sandboxes.HasNamespace(endpoint.ContainerId))
            {
                DeleteMacvlan(endpoint);
            }
        }
        else if (networks.Find(endpoint.NetworkId) is { } network)
        {
            network.Route.TrySetDown(endpoint.HostLink);
            overlays.RemoveLocal(endpoint.NetworkId, endpoint.Mac);
        }
    }

    /// <summary>Releases the endpoint's addresses.</summary>
    public void Release(BridgeEndpoint endpoint)
    {
        if (networks.Find(endpoint.NetworkId) is { } network)
        {
            network.Release(endpoint.Address);
            network.Release(endpoint.Address6);
        }
    }

    /// <summary>Deletes bridge ports that belong to no endpoint, which a crash during an attachment leaves.</summary>
    public void DeleteStrayLinks()
    {
        var known = sandboxes.All.Values.SelectMany(sandbox => sandbox.Endpoints).Select(endpoint => endpoint.HostLink).ToHashSet();
        var bridges = networks
            .All.Where(network => !network.Record.IsMacvlan)
            .ToLookup(network => network.Route, network => network.Link.Index);
        foreach (var inNamespace in bridges)
        {
            var route = inNamespace.Key;
            foreach (var link in route.Links().Where(link => inNamespace.Contains(link.MasterIndex)))
            {
                if (link.Name.StartsWith(BridgeEndpoint.HostLinkPrefix, StringComparison.Ordinal) && !known.Contains(link.Name))
                {
                    route.TryDeleteLink(link.Name);
                }
            }
        }
    }

    private BridgeEndpoint Describe(
        ContainerSandbox sandbox,
        LiveNetwork network,
        EndpointRequest request,
        IPAddress? address,
        IPAddress? address6
    )
    {
        if (sandbox.Endpoints.Any(other => other.LinkName == request.LinkName))
        {
            throw new NetworkFault(
                NetworkFaultKind.Refused,
                $"error renaming interface of network {network.Record.Name} to \"{request.LinkName}\": file exists"
            );
        }

        var (pool, pool6) = (network.Record.PoolOf(address), network.Record.PoolOf(address6));
        var hasGateway = network.Record is { HasExternalAccess: true, IsOverlay: false };
        return new BridgeEndpoint(sandbox.ContainerId, network.Id, Identifiers.New(random))
        {
            Address = address,
            PrefixLength = pool?.Subnet.PrefixLength ?? 0,
            Gateway = hasGateway ? pool?.DefaultGateway : null,
            Address6 = address6,
            PrefixLength6 = pool6?.Subnet.PrefixLength ?? 0,
            Gateway6 = hasGateway ? pool6?.DefaultGateway : null,
            MacText = request.Mac.Length > 0 ? request.Mac.ToLowerInvariant() : MacAddresses.Text(DefaultMac()),
            LinkName = request.LinkName.Length > 0 ? request.LinkName : NextLinkName(sandbox, network.Settings.LinkPrefix),
            Names = network.Record.HasNames ? request.Names : [],
            Links = request.Links,
            GatewayPriority = request.GatewayPriority,
        };

        PhysicalAddress DefaultMac() =>
            (address ?? address6) is { } own ? MacAddresses.Of(own) : MacAddresses.Of(sandbox.ContainerId, network.Id);
    }

    private static string NextLinkName(ContainerSandbox sandbox, string prefix)
    {
        var number = 0;
        while (sandbox.Endpoints.Any(endpoint => endpoint.LinkName == prefix + number))
        {
            number++;
        }

        return prefix + number;
    }

    private void AddToOverlay(LiveNetwork network, BridgeEndpoint endpoint)
    {
        if (network.Record.IsOverlay)
        {
            overlays.AddLocal(network.Id, endpoint.Mac, network.Route.FindLink(endpoint.HostLink)!.Index);
        }
    }

    /// <summary>Returns whether the macvlan link exists, which only the container's own namespace shows.</summary>
    private bool HasMacvlan(BridgeEndpoint endpoint)
    {
        using var ns = NetworkNamespace.Open(sandboxes.NamespacePath(endpoint.ContainerId));
        using var inside = RouteSocket.In(ns);
        return inside.FindLink(endpoint.LinkName) is not null;
    }

    private void DeleteMacvlan(BridgeEndpoint endpoint)
    {
        using var ns = NetworkNamespace.Open(sandboxes.NamespacePath(endpoint.ContainerId));
        using var inside = RouteSocket.In(ns);
        inside.TryDeleteLink(endpoint.LinkName);
    }
}
