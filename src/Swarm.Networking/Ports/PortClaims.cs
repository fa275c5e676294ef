using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Networking.Ipam;

namespace Swarm.Networking.Ports;

/// <summary>
/// Claims the host ports that this node publishes, by binding a socket to each. A port in use is detected, and no other
/// process can listen there later and be cut off by our rules. The firewall rules forward the ports, so the sockets
/// receive nothing (see <see cref="PortSocket"/>), except on ports that a proxy serves (see <see cref="PortProxy"/>).
/// Owned by one loop.
/// </summary>
internal sealed class PortClaims(NetworkNamespace host, TimeProvider time, ILogger logger) : IDisposable
{
    /// <summary>Attempts to find a random port that is free for both families.</summary>
    private const int RandomAttempts = 32;

    private readonly Dictionary<string, List<PortClaim>> _claims = [];

    /// <summary>Claims all requested ports, or none.</summary>
    /// <param name="target">
    /// The container's addresses. A port without a host address is published on each address family that can reach
    /// them.
    /// </param>
    /// <param name="binding">Host address of ports that do not specify one; `null` for all addresses.</param>
    /// <returns>The ports with their host addresses and numbers.</returns>
    /// <exception cref="NetworkFault">A port is taken.</exception>
    public IReadOnlyList<PortMapping> Claim(
        string containerId,
        PortDestination target,
        IPAddress? binding,
        IReadOnlyList<PortMapping> requested
    )
    {
        var claimed = new List<PortClaim>();
        try
        {
            foreach (var port in requested)
            {
                claimed.AddRange(ClaimOne(port, target, binding));
            }
        }
        catch
        {
            claimed.ForEach(claim => claim.Dispose());
            throw;
        }

        Release(containerId);
        if (claimed.Count > 0)
        {
            _claims[containerId] = claimed;
        }

        return [.. claimed.Select(claim => claim.Port)];
    }

    /// <summary>Points the proxies at new container addresses. The address families must stay the same.</summary>
    public void Redirect(string containerId, PortDestination target)
    {
        foreach (var claim in _claims.GetValueOrDefault(containerId) ?? [])
        {
            claim.Redirect(target);
        }
    }

    /// <summary>Idempotent.</summary>
    public void Release(string containerId)
    {
        if (_claims.Remove(containerId, out var held))
        {
            held.ForEach(claim => claim.Dispose());
        }
    }

    public void Dispose()
    {
        foreach (var containerId in _claims.Keys.ToArray())
        {
            Release(containerId);
        }
    }

    /// <summary>
    /// Claims one requested port. Without a host address, both address families get the same port number.
    /// </summary>
    private List<PortClaim> ClaimOne(PortMapping port, PortDestination target, IPAddress? binding)
    {
        var addresses = AddressesOf(port, target, binding);
        for (var attempt = 1; ; attempt++)
        {
            var candidate = port.LastHostPort > 0 ? port.HostPort + attempt - 1 : port.HostPort;
            var held = new List<PortClaim>();
            try
            {
                foreach (var address in addresses)
                {
                    var number = held.Count > 0 ? held[0].Port.HostPort : candidate;
                    held.Add(Bind(port with { HostAddress = address, HostPort = number, LastHostPort = 0 }, target));
                }

                return held;
            }
            catch (NetworkFault fault)
            {
                held.ForEach(claim => claim.Dispose());
                var hasNext = port.LastHostPort > 0 ? candidate < port.LastHostPort : port.HostPort == 0 && attempt < RandomAttempts;
                if (fault.Kind != NetworkFaultKind.Refused || !hasNext)
                {
                    throw;
                }
            }
        }
    }

    /// <summary>
    /// Returns the host addresses to claim. Addresses from which the container cannot be reached are skipped, as in
    /// Docker: a network that the container joins later may change that.
    /// </summary>
    private static List<IPAddress> AddressesOf(PortMapping port, PortDestination target, IPAddress? binding)
    {
        if (port.HostAddress is { } named)
        {
            return target.IsReachedFrom(named.AddressFamily) ? [named] : [];
        }

        var addresses = new List<IPAddress>();
        if (binding?.AddressFamily is null or AddressFamily.InterNetwork && target.IsReachedFrom(AddressFamily.InterNetwork))
        {
            addresses.Add(binding ?? IPAddress.Any);
        }

        if (
            binding?.AddressFamily is null or AddressFamily.InterNetworkV6
            && Socket.OSSupportsIPv6
            && target.IsReachedFrom(AddressFamily.InterNetworkV6)
        )
        {
            addresses.Add(binding ?? IPAddress.IPv6Any);
        }

        return addresses;
    }

    private PortClaim Bind(PortMapping port, PortDestination target)
    {
        var hostAddress = port.HostAddress!;
        var needsProxy = target.NeedsProxy(hostAddress) && port.Protocol is "tcp" or "udp";
        try
        {
            var socket = host.Run(() => PortSocket.Bind(port.Protocol, new IPEndPoint(hostAddress, port.HostPort), serves: needsProxy));
            var claim = new PortClaim(
                port with
                {
                    HostPort = ((IPEndPoint)socket.LocalEndPoint!).Port,
                },
                socket,
                needsProxy ? PortProxy.Start(port.Protocol, socket, host, time, logger) : null
            );
            claim.Redirect(target);
            return claim;
        }
        catch (SocketException error) when (error.SocketErrorCode is SocketError.ProtocolNotSupported or SocketError.SocketNotSupported)
        {
            throw new NetworkFault(
                NetworkFaultKind.Unsupported,
                $"cannot publish a {port.Protocol} port: this host's kernel does not support {port.Protocol}",
                error
            );
        }
        catch (SocketException error)
        {
            var ours =
                error.SocketErrorCode == SocketError.AddressAlreadyInUse
                && _claims.Values.SelectMany(held => held).Any(other => Collide(other.Port, port));
            throw new NetworkFault(
                NetworkFaultKind.Refused,
                ours
                    ? $"Bind for {new IPEndPoint(hostAddress, port.HostPort)} failed: port is already allocated"
                    : $"failed to bind host port for {hostAddress}:{port.HostPort}:{target.From(hostAddress)}:{port.ContainerPort}"
                        + $"/{port.Protocol}: {Reason(error)}",
                error
            );
        }
    }

    private static bool Collide(PortMapping one, PortMapping other) =>
        one.Protocol == other.Protocol
        && one.HostPort == other.HostPort
        && one.IsIPv6 == other.IsIPv6
        && (one.IsEverywhere || other.IsEverywhere || one.HostAddress!.Equals(other.HostAddress));

    private static string Reason(SocketException error) =>
        error.SocketErrorCode switch
        {
            SocketError.AddressAlreadyInUse => "address already in use",
            SocketError.AddressNotAvailable => "cannot assign requested address",
            _ => error.Message,
        };

    private sealed record PortClaim(PortMapping Port, Socket Socket, PortProxy? Proxy) : IDisposable
    {
        public void Redirect(PortDestination target)
        {
            if (Proxy is not null)
            {
                Proxy.Target = target.From(Port.HostAddress!) is { } address ? new IPEndPoint(address, Port.ContainerPort) : null;
            }
        }

        public void Dispose()
        {
            Proxy?.Dispose();
            PortSocket.Release(Socket);
        }
    }
}

/// <summary>
/// The container addresses to which published ports forward. An address is `null` if the container has no gateway
/// network of that address family.
/// </summary>
/// <param name="HasProxy">
/// The port proxy serves connections that the firewall rules cannot translate (see <see cref="PortProxy"/>).
/// </param>
/// <param name="HasRules">
/// Firewall rules forward the ports. Without them, the port proxy serves all connections.
/// </param>
internal readonly record struct PortDestination(IPAddress? Address, IPAddress? Address6, bool HasProxy = false, bool HasRules = true)
{
    internal bool IsReachedFrom(AddressFamily host) =>
        host == AddressFamily.InterNetwork ? Address is not null : (Address6 ?? (HasProxy ? Address : null)) is not null;

    /// <summary>Returns the container address that serves clients of a host address.</summary>
    internal IPAddress? From(IPAddress host) => host.IsIPv6() ? Address6 ?? Address : Address;

    /// <summary>
    /// Returns whether the port proxy must serve a host address. The kernel does not translate IPv6 to IPv4, and never
    /// routes ::1 out of the host.
    /// </summary>
    internal bool NeedsProxy(IPAddress host) =>
        HasProxy
        && (!HasRules || (host.IsIPv6() && (Address6 is null || host.Equals(IPAddress.IPv6Any) || host.Equals(IPAddress.IPv6Loopback))));
}
