using System.Net;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Connections;

/// <summary>Ends the connections of one container to and from tasks that are gone. Works in the calling thread's namespace.</summary>
internal static class ContainerConnections
{
    /// <summary>A connection attempt whose next SYN is due this soon goes to another task of its service, and need not fail.</summary>
    private static readonly TimeSpan NextAttempt = TimeSpan.FromSeconds(1);

    /// <param name="doubted">Subnets in which the other ends may have aborted their connections. They are asked.</param>
    /// <returns>The addresses that are in use. Their connections were only prompted, because they may belong to the later owner.</returns>
    public static HashSet<GoneAddress> End(IReadOnlyList<GoneAddress> gone, IReadOnlyList<IPNetwork> doubted, AddressOwners owners)
    {
        using var sockets = new TcpSockets();
        var all = sockets.List().FindAll(socket => !socket.HasLastData);

        // The owner is looked up after the listing, so no listed socket is younger than that answer.
        var affected = Affected(all, gone).ToLookup(one => one.Gone, one => one.Socket);
        var inUse = affected.Select(group => group.Key).Where(owners.IsInUse).ToHashSet();
        var ended = affected.Where(group => !inUse.Contains(group.Key)).SelectMany(group => group).ToList();

        // The prompts do not wait for the aborts, which some kernels refuse.
        using var prompts = new TcpPrompts();
        var uncertain = all.Where(socket => doubted.Any(subnet => subnet.Contains(socket.Remote.Address)))
            .Concat(inUse.SelectMany(address => affected[address]))
            .Except(ended);
        foreach (var socket in uncertain.Where(socket => socket.State != TcpState.SynSent))
        {
            prompts.Prompt(socket.Local, socket.Remote);
        }

        sockets.Abort(ended);
        prompts.ThrowIfRefused();
        return inUse;
    }

    private static IEnumerable<(GoneAddress Gone, TcpSocket Socket)> Affected(List<TcpSocket> sockets, IReadOnlyList<GoneAddress> gone)
    {
        if (sockets.Count == 0)
        {
            yield break;
        }

        var byAddress = gone.ToLookup(one => one.Address);
        var byVirtualIp = gone.SelectMany(one => one.VirtualIps, (one, address) => (Gone: one, Address: address))
            .ToLookup(pair => pair.Address, pair => pair.Gone);
        using var flows = new FlowSocket();
        foreach (var socket in sockets)
        {
            var remote = socket.Remote.Address;
            var others = byVirtualIp.Contains(remote) ? Behind(socket, byVirtualIp[remote], flows) : byAddress[remote];
            if (others.LastOrDefault() is { } other)
            {
                yield return (other, socket);
            }
        }
    }

    /// <summary>
    /// Returns the task to which the kernel translates a socket's virtual IP, if it is one of the candidates. A connection without a flow
    /// has lost its task in any case: the flow has expired, or was just deleted because of that task.
    /// </summary>
    private static IEnumerable<GoneAddress> Behind(TcpSocket socket, IEnumerable<GoneAddress> candidates, FlowSocket flows)
    {
        if (socket.State == TcpState.SynSent && socket.NextTimer <= NextAttempt)
        {
            return [];
        }

        var flow = flows.Find(socket.Local, socket.Remote);
        return flow is null ? candidates : candidates.Where(one => one.Address.Equals(flow.AnsweredBy));
    }
}
