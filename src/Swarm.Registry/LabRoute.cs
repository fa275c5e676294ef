using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Swarm.Linux;

namespace Swarm.Registry;

/// <summary>Decides how a node of a lab reaches a registry: by itself, or through the machine that runs the lab.</summary>
/// <param name="Lab">Name of the lab.</param>
/// <param name="Network">Addresses of the lab's nodes.</param>
/// <param name="Socket">Path at which the machine serves <see cref="MachineProtocol"/>, or <c>null</c> if the lab is offline.</param>
public sealed record LabRoute(string Lab, IPNetwork Network, string? Socket)
{
    private const string OfflineAdvice = " is offline: use 'swarm lab load', or create the lab without --offline";

    /// <summary>Time within which a name of the lab resolves, and a registry of the lab accepts a connection.</summary>
    private static readonly TimeSpan ProbeLimit = TimeSpan.FromSeconds(2);

    /// <summary>Returns whether a message says that a pull failed in an offline lab, which another attempt will not change.</summary>
    public static bool SaysOffline(string error) => error.Contains(OfflineAdvice, StringComparison.Ordinal);

    /// <summary>
    /// Returns whether a registry runs in the lab. A loopback address can mean the node or the machine, and the node comes first.
    /// </summary>
    internal async Task<bool> IsInsideAsync(Uri registry, TimeProvider time, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(ProbeLimit, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            // getaddrinfo(3) ignores the token.
            var addresses = await HostNames.ResolveAsync(registry.IdnHost, both.Token).WaitAsync(both.Token);
            if (addresses.Any(Network.Contains))
            {
                return true;
            }

            var near = Array.FindAll(addresses, IsOnLink);
            if (near.Length == 0)
            {
                return false;
            }

            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(near, registry.Port, both.Token);
            return true;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Returns what to add to the message of a connection that this node could not open.</summary>
    internal string Advice(Uri target, HttpRequestException failure)
    {
        var isNode = IPAddress.TryParse(target.IdnHost, out var address) && Network.Contains(address);
        if (isNode || failure.GetBaseException() is not SocketException cause)
        {
            return "";
        }

        if (Socket is null)
        {
            return $". Lab {Lab}{OfflineAdvice}";
        }

        var only = $". Only pulls and logins go through the machine of lab {Lab}";
        return cause.SocketErrorCode switch
        {
            SocketError.NetworkUnreachable or SocketError.TryAgain => only + ": other requests need 'swarm lab internet on'",
            SocketError.ConnectionRefused when target.IsLoopback => only + ": for other requests, this address is the node itself",
            _ => "",
        };
    }

    /// <summary>Returns whether an address is the node's own, or in one of its networks, such as that of its containers.</summary>
    private static bool IsOnLink(IPAddress address) =>
        IPAddress.IsLoopback(address)
        || NetworkInterface
            .GetAllNetworkInterfaces()
            .SelectMany(link => link.GetIPProperties().UnicastAddresses)
            .Any(own => new IPNetwork(own.Address, own.PrefixLength).Contains(address));
}
