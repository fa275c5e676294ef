using System.Net.Sockets;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Rpc.Work;

namespace Swarm.Checkups;

/// <summary>Checks this machine, and its connections to other nodes.</summary>
/// <param name="runtime">Name or path of the OCI runtime.</param>
/// <param name="bridge">Name of the default bridge.</param>
/// <param name="trial">`null` if no daemon runs.</param>
internal sealed class NodeCheckup(string dataRoot, string runtime, string bridge, TrialContainer? trial, TimeProvider time)
{
    /// <summary>Maximum time for connections and for nft.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(3);

    public ConditionBoard Conditions { get; init; } = new(time);

    public async Task<CheckupResponse> RunAsync(CheckupRequest request, CancellationToken cancellation)
    {
        var started = time.GetUtcNow();
        using var timeout = new CancellationTokenSource(Limit, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        var connecting = Task.WhenAll(request.Peers.Select(peer => ConnectAsync(peer, limit.Token)));
        var machine = await Machine.ReadAsync(dataRoot, runtime, limit.Token);
        var refused = (await connecting).OfType<Finding>();
        var tried = await (trial?.RunAsync(cancellation) ?? Task.FromResult<IReadOnlyList<Finding>>([]));
        return new CheckupResponse
        {
            Version = ProgramVersion.Current.Text,
            Started = started,
            Findings =
            [
                .. MachineChecks.Of(machine, PortsOf(request), bridge),
                .. tried,
                .. Conditions.Current.Select(FindingOf),
                .. request.Peers.IsEmpty
                    ? []
                    : MachineChecks.OrOk(refused, "network", "connects to " + string.Join(", ", request.Peers.Select(peer => peer.Name))),
            ],
            Finished = time.GetUtcNow(),
        };
    }

    private static List<string> PortsOf(CheckupRequest request) =>
        request.DataPathPort == 0 ? [] : [$"{request.DataPathPort}/udp", .. request.Ports];

    private static Finding FindingOf(Condition condition) =>
        condition.IsWarning
            ? Finding.Warning(condition.Topic, condition.Message, condition.Remedy)
            : Finding.Failure(condition.Topic, condition.Message, condition.Remedy);

    /// <summary>Returns `null` if the peer accepts a connection.</summary>
    private static async Task<Finding?> ConnectAsync(CheckupPeer peer, CancellationToken limit)
    {
        try
        {
            var address = new Uri("tcp://" + peer.Address);
            using var socket = await TcpDialer.ConnectAsync(address.IdnHost, address.Port, limit);
            return null;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or UriFormatException)
        {
            return Finding.Failure(
                "network",
                $"cannot connect to {peer.Name}: {(e is OperationCanceledException ? "no answer" : e.Message)}",
                $"let this node connect to {peer.Address} by TCP"
            );
        }
    }
}
