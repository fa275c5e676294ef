using System.Net;
using System.Text;
using Swarm.Model;
using Swarm.Networking.Connections;
using Swarm.Networking.Netlink;
using Swarm.Networking.Overlay;

namespace Swarm.Networking.Floating;

/// <summary>
/// Lets the clients of a floating address notice that its holder was lost. The holder tells the other nodes of its lasting connections.
/// Its successor prompts their clients, and its kernel resets each client that answers (<see cref="TcpPrompts"/>).
/// </summary>
/// <remarks>A notice has a line for each connection, with the client's address and port and those that it has called.</remarks>
public sealed class FloatingConnections(FloatingAddresses addresses, DataPathProbe nodes, TimeProvider time)
{
    private const string Topic = "floating connections";

    /// <summary>The lines of a notice fit into the smallest frame, also with IPv6.</summary>
    private const int NoticeLines = 10;

    /// <summary>A receiver's socket holds the notices of one round.</summary>
    private const int MaxLinesPerRound = 100 * NoticeLines;

    private const int MaxKnown = 50_000;

    /// <summary>The rounds of holding in which clients are prompted. A holder that was only slow has its address back by then.</summary>
    private static readonly int[] PromptRounds = [2, 3, 6, 15];

    /// <summary>
    /// Each so many flows add an interval between listings, which then take a few percent of a core. The duration of a listing is no
    /// measure, because a busy node would leave its few connections unnamed.
    /// </summary>
    private const int FlowsPerInterval = 10_000;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>A connection is named again after at most this time, and forgotten when two such notices were missed.</summary>
    private static readonly TimeSpan Repetition = TimeSpan.FromSeconds(30),
        Memory = 3 * Repetition;

    private readonly Lock _lock = new();

    /// <summary>The connections of other holders, with the timestamps of their last notices.</summary>
    private readonly Dictionary<Connection, long> _known = [];

    /// <summary>This node's connections in the last listing, with the timestamps of their first listing and their last notice.</summary>
    private Dictionary<Connection, (long Seen, long? Told)> _own = [];
    private int _listedFlows;

    public async Task RunAsync(ConditionBoard conditions, CancellationToken cancellation)
    {
        nodes.Noticed += Remember;
        try
        {
            Dictionary<IPAddress, int> roundsHeld = [];
            while (true)
            {
                await time.NextPollAsync(Interval * (1 + (_listedFlows / FlowsPerInterval)), cancellation);
                roundsHeld = addresses.Held().ToDictionary(address => address, address => roundsHeld.GetValueOrDefault(address) + 1);
                RunRound(roundsHeld, conditions);
            }
        }
        finally
        {
            nodes.Noticed -= Remember;
        }
    }

    private void RunRound(Dictionary<IPAddress, int> roundsHeld, ConditionBoard conditions)
    {
        try
        {
            Share([.. roundsHeld.Keys]);
            Prompt([.. roundsHeld.Where(held => PromptRounds.Contains(held.Value)).Select(held => held.Key)]);
            conditions.Clear(Topic, "");
        }
        catch (IOException error)
        {
            var message = $"clients of a floating address may not notice when it moves: {error.Message}";
            conditions.Raise(Condition.Warning(Topic, "", message, "remove the cause; the node keeps trying"));
        }
    }

    /// <summary>A connection that was not in the last listing is most often a single request, and is left out.</summary>
    private void Share(List<IPAddress> held)
    {
        using var flows = held.Count > 0 ? new FlowSocket() : null;
        _listedFlows = flows?.Count() ?? 0;
        var open = (flows?.List(flow => flow.IsOpen && held.Contains(flow.Called.Address)) ?? [])
            .Select(flow => new Connection(flow.Client, flow.Called))
            .ToHashSet();
        var due = _own.Where(one => open.Contains(one.Key) && IsDue(one.Value.Seen, one.Value.Told))
            .OrderBy(one => one.Value.Told)
            .Select(one => one.Key)
            .Take(MaxLinesPerRound)
            .ToList();
        var now = time.GetTimestamp();
        _own = open.ToDictionary(connection => connection, connection => _own.GetValueOrDefault(connection, (now, null)));
        due.ForEach(connection => _own[connection] = (_own[connection].Seen, now));
        foreach (var lines in due.Select(connection => $"{connection.Client} {connection.Called}").Chunk(NoticeLines))
        {
            nodes.Notify(Encoding.ASCII.GetBytes(string.Join('\n', lines)));
        }
    }

    /// <summary>A notice may be lost, so the pauses begin short, and double.</summary>
    private bool IsDue(long seen, long? told) =>
        told is not { } last || time.GetElapsedTime(last) >= new[] { time.GetElapsedTime(seen, last), Repetition }.Min();

    private void Prompt(List<IPAddress> taken)
    {
        List<Connection> orphans;
        lock (_lock)
        {
            _known.Where(one => time.GetElapsedTime(one.Value) > Memory).ToList().ForEach(one => _known.Remove(one.Key));
            orphans = [.. _known.Keys.Where(connection => taken.Contains(connection.Called.Address))];
        }

        using var prompts = new TcpPrompts();
        orphans.ForEach(connection => prompts.Prompt(connection.Client, connection.Called));
        prompts.ThrowIfRefused();
    }

    private void Remember(ReadOnlyMemory<byte> notice)
    {
        var connections = Encoding.ASCII.GetString(notice.Span).Split('\n').Select(Connection.Parse).OfType<Connection>();
        lock (_lock)
        {
            foreach (var connection in connections.Where(connection => _known.Count < MaxKnown || _known.ContainsKey(connection)))
            {
                _known[connection] = time.GetTimestamp();
            }
        }
    }

    private sealed record Connection(IPEndPoint Client, IPEndPoint Called)
    {
        /// <summary>Returns <c>null</c> if the line is malformed.</summary>
        internal static Connection? Parse(string line) =>
            line.Split(' ') is [var first, var second]
            && IPEndPoint.TryParse(first, out var client)
            && IPEndPoint.TryParse(second, out var called)
            && client.AddressFamily == called.AddressFamily
                ? new(client, called)
                : null;
    }
}
