using Swarm.Images;
using Swarm.Model;

namespace Swarm.Api;

/// <summary>
/// Tells the API whether a server of this manager listens: the registry, or the web page. The server's loop follows the cluster's
/// settings, so it opens its port a moment after the request that changed them.
/// </summary>
public sealed class ServedPort
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    /// <summary>A failure may be from before the request. The loops try again every second.</summary>
    private static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    private volatile Attempt _last = new("", 0, null);

    /// <summary>Returns the condition of a server that cannot open its port, or <c>null</c>.</summary>
    /// <param name="server">The subject of the message.</param>
    /// <param name="port">The port on which it should listen; 0 if it is switched off.</param>
    public Condition? ConditionOf(string server, int port) =>
        _last is { Failure: { } failure } last && last.Port == port ? Condition.OfListener(server, port, failure) : null;

    /// <param name="port">0 if the server has stopped.</param>
    /// <param name="failure">Why the port could not be opened; <c>null</c> if it is open.</param>
    public void Report(int port, string? failure = null) => Report([], port, failure);

    /// <param name="addresses">Empty for all addresses.</param>
    public void Report(IEnumerable<string> addresses, int port, string? failure) =>
        _last = new Attempt(string.Join(' ', addresses), port, failure);

    /// <param name="server">The subject of the error's message.</param>
    /// <exception cref="EngineException">409: the server does not listen.</exception>
    public Task WaitAsync(string server, int port, TimeProvider time, CancellationToken cancellation) =>
        WaitAsync(server, [], port, time, cancellation);

    internal async Task WaitAsync(string server, IEnumerable<string> addresses, int port, TimeProvider time, CancellationToken cancellation)
    {
        var wanted = new Attempt(string.Join(' ', addresses), port, null);
        var start = time.GetTimestamp();
        while (_last is var last && last != wanted)
        {
            var failure = last.Port == port ? last.Failure : null;
            if (time.GetElapsedTime(start) > (failure is null ? StartTimeout : RetryTime))
            {
                throw EngineException.Conflict(
                    $"{server} is enabled, but this manager does not listen on port {port} and keeps trying: {failure ?? "see its log"}"
                );
            }

            await Task.Delay(Interval, time, cancellation);
        }
    }

    private sealed record Attempt(string Addresses, int Port, string? Failure);
}
