using System.Collections.Concurrent;
using Swarm.Store.Consensus;

namespace Swarm.Store.Tests;

/// <summary>
/// The managers' transport within one process. Links can be cut, and nodes can be made unresponsive, so that calls to
/// them hang.
/// </summary>
internal sealed class Network
{
    private readonly ConcurrentDictionary<string, IPeerHandler> _handlers = new();
    private readonly ConcurrentDictionary<(string From, string To), bool> _cut = new();
    private readonly ConcurrentDictionary<string, bool> _silent = new();

    /// <summary>
    /// Called for every request before delivery. Its result is delivered instead; <c>null</c> or an empty message drops
    /// the request.
    /// </summary>
    internal Func<string, string, ReadOnlyMemory<byte>, ReadOnlyMemory<byte>?>? Intercept { get; set; }

    /// <summary>Called for every request, which is delivered when the result completes.</summary>
    internal Func<ReadOnlyMemory<byte>, Task> Hold { get; set; } = _ => Task.CompletedTask;

    /// <summary>Called for every request after it was handled.</summary>
    internal Func<ReadOnlyMemory<byte>, bool> LosesResponse { get; set; } = _ => false;

    /// <summary>The simulated latency, or <c>null</c> to deliver messages immediately.</summary>
    internal Latency? Latency { get; set; }

    internal IPeerTransport For(string nodeId) => new Transport(this, nodeId);

    internal void Attach(string nodeId, IPeerHandler handler) => _handlers[nodeId] = handler;

    internal void Detach(string nodeId) => _handlers.TryRemove(nodeId, out _);

    internal void Isolate(string nodeId, IEnumerable<string> others)
    {
        foreach (var other in others.Where(id => id != nodeId))
        {
            _cut[(nodeId, other)] = _cut[(other, nodeId)] = true;
        }
    }

    internal void Silence(string nodeId) => _silent[nodeId] = true;

    internal void Heal()
    {
        _cut.Clear();
        _silent.Clear();
    }

    private async Task<ReadOnlyMemory<byte>> CallAsync(string from, string to, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        if (_silent.ContainsKey(to) || _silent.ContainsKey(from) || _cut.ContainsKey((from, to)))
        {
            await Task.Delay(Timeout.Infinite, cancellation);
        }

        if (!_handlers.TryGetValue(to, out var handler))
        {
            throw new PeerUnreachableException($"{to} is down");
        }

        if (Intercept is { } intercept)
        {
            // "condition ? null : request" yields an empty memory rather than null, because the null is converted to an
            // empty array first.
            request = intercept(from, to, request) is { IsEmpty: false } passed ? passed : throw new IOException("lost");
        }

        byte[] copy = request.ToArray();
        await Hold(copy);
        await (Latency?.TravelAsync(from, to, cancellation) ?? Task.CompletedTask);
        var answer = await Task.Run(() => handler.HandleAsync(from, copy, cancellation), cancellation);
        await (Latency?.TravelAsync(to, from, cancellation) ?? Task.CompletedTask);
        if (_cut.ContainsKey((to, from)) || _silent.ContainsKey(to))
        {
            await Task.Delay(Timeout.Infinite, cancellation);
        }

        if (LosesResponse(copy))
        {
            throw new IOException("lost");
        }

        return answer.ToArray();
    }

    private sealed class Transport(Network network, string nodeId) : IPeerTransport
    {
        public Task<ReadOnlyMemory<byte>> CallAsync(string to, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
            network.CallAsync(nodeId, to, request, cancellation);
    }
}
