using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Overlay;

namespace Swarm.Networking.Bridge;

/// <summary>
/// Finds out whether the tasks of a node that is down can still be reached. It connects to them on each network as a client of this node
/// would, but at a port that no program can have. So the reset comes from the task's kernel, and needs neither its daemon nor its program.
/// </summary>
public sealed class SilentTaskProbe(BridgeNetworks networks, IngressSockets ingress, TimeProvider time)
{
    /// <summary>So many attempts tell a lossy link from a dead node, and end within five seconds of its last heartbeat.</summary>
    private const int Attempts = 8;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(150);

    public async Task<ImmutableHashSet<NetworkMember>> FindUnreachableAsync(CancellationToken cancellation)
    {
        var silent = (
            from table in networks.Tables.Values
            where !table.Network.IsNodeLocal
            from tasks in table.Endpoints.Values.Where(endpoint => endpoint.IsSilent).GroupBy(endpoint => endpoint.NodeId)
            let addresses = tasks.SelectMany(endpoint => TableServices.Addresses(endpoint).Take(1)).ToList()
            where addresses.Count > 0
            select (Member: new NetworkMember(table.Network.Id, tasks.Key), Verdict: IsUnreachableAsync(table, addresses, cancellation))
        ).ToList();
        var verdicts = await Task.WhenAll(silent.Select(one => one.Verdict));
        return [.. silent.Where((_, index) => verdicts[index]).Select(one => one.Member)];
    }

    private static Socket NewSocket(IPAddress task) => new(task.AddressFamily, SocketType.Stream, ProtocolType.Tcp);

    private static async Task<bool> IsAnsweredAsync(Socket socket, IPAddress task, CancellationToken cancellation)
    {
        using (socket)
        {
            try
            {
                await socket.ConnectAsync(task, IngressFilter.ProbePort, cancellation);
                return true;
            }
            catch (SocketException error)
            {
                return error.SocketErrorCode == SocketError.ConnectionRefused;
            }
        }
    }

    /// <summary>The attempts go round the tasks and the clients, so that the firewall of a single one does not decide.</summary>
    private async Task<bool> IsUnreachableAsync(NetworkTable table, List<IPAddress> tasks, CancellationToken cancellation)
    {
        using var round = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task<bool>> answers = [];
        for (var attempt = 0; attempt < Attempts && !IsAnswered(); attempt++)
        {
            var task = tasks[attempt % tasks.Count];
            if (TryOpenAsClient(table.Network, task, attempt) is { } socket)
            {
                answers.Add(IsAnsweredAsync(socket, task, round.Token));
            }

            await Task.Delay(Pause, time, round.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var isUnreachable = answers.Count > Attempts / 2 && !IsAnswered();
        await round.CancelAsync();
        cancellation.ThrowIfCancellationRequested();
        return isUnreachable;

        bool IsAnswered() => answers.Exists(answer => answer is { IsCompletedSuccessfully: true, Result: true });
    }

    /// <summary>Returns <c>null</c> if this node has no client on the network, or that client has just gone.</summary>
    private Socket? TryOpenAsClient(Network network, IPAddress task, int attempt)
    {
        Socket? socket = null;
        try
        {
            if (network.Ingress)
            {
                ingress.Bind(socket = NewSocket(task));
                return socket;
            }

            var clients = networks.Sandboxes.Where(one => one.Value.On(network.Id) is not null).Select(one => one.Key).ToList();
            using var inside = clients.Count > 0 ? NetworkNamespace.Open(networks.NamespacePath(clients[attempt % clients.Count])) : null;
            return inside?.Run(() => NewSocket(task));
        }
        catch (Exception error) when (error is IOException or SocketException)
        {
            socket?.Dispose();
            return null;
        }
    }
}
