using System.Collections.Immutable;
using Swarm.Networking.Firewalls;
using Swarm.Networking.Ports;
using Swarm.Networking.Sandboxes;

namespace Swarm.Networking.Bridge;

/// <summary>
/// Publishes ports of containers: claims them on the host, points the firewall at the container, and ends connections
/// to the container's former address.
/// </summary>
internal sealed class PortPublisher(
    LiveNetworks networks,
    SandboxStore sandboxes,
    PortRoutes routes,
    PortClaims claims,
    HostFirewall firewall,
    FirewallGate gate,
    FlowSweeper flows
)
{
    /// <summary>Claims the host ports that the sandbox requests.</summary>
    /// <returns>The ports with their host addresses and numbers.</returns>
    /// <exception cref="NetworkFault">A port is taken.</exception>
    public ImmutableArray<PortMapping> Claim(ContainerSandbox sandbox)
    {
        var addresses = routes.AddressesOf(sandbox);
        if (addresses is { Address: null, Address6: null } or { HasRules: false, HasProxy: false })
        {
            claims.Release(sandbox.ContainerId);
            return [];
        }

        var before = sandboxes.Find(sandbox.ContainerId);
        if (before is not null && HasSameClaims(before, sandbox, addresses))
        {
            claims.Redirect(sandbox.ContainerId, addresses);
            return before.Ports;
        }

        claims.Release(sandbox.ContainerId);
        var gateway = (networks.GatewayOf(sandbox, ipv6: false) ?? networks.GatewayOf(sandbox, ipv6: true))!;
        var binding = networks[gateway.NetworkId].Settings.HostBinding;
        try
        {
            return [.. claims.Claim(sandbox.ContainerId, addresses, binding, routes.TranslatedPortsOf(sandbox))];
        }
        catch (NetworkFault fault) when (fault.Kind == NetworkFaultKind.Refused)
        {
            throw new NetworkFault(
                fault.Kind,
                $"driver failed programming external connectivity on endpoint {sandbox.Name} ({gateway.EndpointId}): {fault.Message}",
                fault
            );
        }
    }

    /// <summary>Claims the ports that a running container has published since an earlier run.</summary>
    /// <exception cref="NetworkFault">A port is taken.</exception>
    public void Reclaim(ContainerSandbox sandbox)
    {
        gate.Add(sandbox.ContainerId, Guarded(routes.ForwardsOf(sandbox)));
        claims.Claim(sandbox.ContainerId, routes.AddressesOf(sandbox), null, sandbox.Ports);
    }

    public void Release(string containerId) => claims.Release(containerId);

    /// <param name="before">`null` if the container is new.</param>
    /// <param name="now">`null` if the container is being removed.</param>
    public async Task PublishAsync(ContainerSandbox? before, ContainerSandbox? now)
    {
        var old = before is null ? [] : routes.ForwardsOf(before);
        var current = now is null ? [] : routes.ForwardsOf(now);
        var withdrawn = old.Except(current).ToList();
        var published = current.Except(old).ToList();
        var owner = (now ?? before)!.ContainerId;
        gate.Add(owner, Guarded(published));
        await firewall.ChangeAsync(withdrawn, published);
        gate.Set(owner, Guarded(current));
        flows.QueueWithdrawn(withdrawn);
        flows.QueuePublished(published);
    }

    private static IEnumerable<GuardedPort> Guarded(List<PortForward> forwards) =>
        from forward in forwards
        let port = forward.Port
        where port.IsGuarded && !forward.IsRouted
        select new GuardedPort(port.Protocol, port.HostPort, port.IsIPv6, port.IsEverywhere ? null : port.HostAddress);

    /// <summary>
    /// Returns whether the same ports are requested and can be reached by the same families as before.
    /// </summary>
    private bool HasSameClaims(ContainerSandbox before, ContainerSandbox sandbox, PortDestination addresses)
    {
        if (!before.Requested.SequenceEqual(sandbox.Requested))
        {
            return false;
        }

        var old = routes.AddressesOf(before);
        return (old.Address is null) == (addresses.Address is null) && (old.Address6 is null) == (addresses.Address6 is null);
    }
}
