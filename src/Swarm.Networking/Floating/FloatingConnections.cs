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

    /// <summary>Listing the connections takes at most this part of the time, however many the kernel tracks.</summary>
    private const int PausePerListing = 50;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>A connection is named again after this time, and forgotten when two such notices were missed.</summary>
    private static readonly TimeSpan Repetition = TimeSpan.FromSeconds(30),
        Memory = 3 * Repetition;

    private readonly Lock _lock = new();

    /// <summary>The connections of other holders, with the timestamps of their last notices.</summary>
    private readonly Dictionary<Connection, long> _known = [];

    /// <summary>This node's connections in the last listing, with the timestamps of their last notices.</summary>
    private Dictionary<Connection, long?> _own = [];

    public async Task RunAsync(ConditionBoard conditions, CancellationToken cancellation)
    {
        nodes.Noticed += Remember;
        try
        {
            Dictionary<IPAddress, int> roundsHeld = [];
            var pause = Interval;
            while (true)
            {
                await time.NextPollAsync(pause, cancellation);
                var start = time.GetTimestamp();
                roundsHeld = addresses.Held().ToDictionary(address => address, address => roundsHeld.GetValueOrDefault(address) + 1);
                RunRound(roundsHeld, conditions);
                pause = Interval * Math.Max(1, Math.Floor(time.GetElapsedTime(start) * PausePerListing / Interval));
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
        var open = (flows?.List(flow => flow.IsOpen && held.Contains(flow.Called.Address)) ?? [])
            .Select(flow => new Connection(flow.Client, flow.Called))
            .ToHashSet();
        var due = _own.Where(one => open.Contains(one.Key) && (one.Value is not { } told || time.GetElapsedTime(told) >= Repetition))
            .OrderBy(one => one.Value)
            .Select(one => one.Key)
            .Take(MaxLinesPerRound)
            .ToList();
        _own = open.ToDictionary(connection => connection, _own.GetValueOrDefault);
        due.ForEach(connection => _own[connection] = time.GetTimestamp());
        foreach (var lines in due.Select(connection => $"{connection.Client} {connection.Called}").Chunk(NoticeLines))
        {
            nodes.Notify(Encoding.ASCII.GetBytes(string.Join('\n', lines)));
        }
    }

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
