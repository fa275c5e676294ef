using System.Collections.Concurrent;
using Grpc.Core;
using Swarm.BuildKit.Connections;
using Swarm.Images;

namespace Swarm.BuildKit.Sessions;

/// <summary>
/// The sessions of building clients. Each client holds a connection open, on which the daemon is the gRPC client. Thread-safe.
/// </summary>
internal sealed class ClientSessions(TimeProvider time)
{
    public const string IdHeader = "X-Docker-Expose-Session-Uuid",
        MethodHeader = "X-Docker-Expose-Session-Grpc-Method",
        KeyHeader = "X-Docker-Expose-Session-Sharedkey";

    private readonly ConcurrentDictionary<string, ClientSession> _sessions = new();
    private TaskCompletionSource _opened = NewSignal();

    /// <summary>Registers a session until the client closes it.</summary>
    /// <param name="headers">Headers with the id of the session and the key of the client's folders.</param>
    /// <exception cref="EngineException">400: the id is missing. 409: the session already exists.</exception>
    public async Task HoldAsync(IEnumerable<KeyValuePair<string, string>> headers, Stream connection, CancellationToken cancellation)
    {
        var values = headers.ToLookup(header => header.Key, header => header.Value, StringComparer.OrdinalIgnoreCase);
        var id = values[IdHeader].FirstOrDefault() is { Length: > 0 } name
            ? name
            : throw EngineException.BadRequest($"missing header {IdHeader}");
        await using var monitored = new MonitoredStream(connection);
        using var channel = GrpcLink.Over(monitored);
        var session = KeyValuePair.Create(id, new ClientSession(channel) { SharedKey = values[KeyHeader].FirstOrDefault() ?? "" });
        if (!_sessions.TryAdd(session.Key, session.Value))
        {
            throw EngineException.Conflict($"session {id} already exists");
        }

        try
        {
            Interlocked.Exchange(ref _opened, NewSignal()).SetResult();

            // Clients give up on a server that does not call them first.
            await session.Value.GreetAsync(cancellation);
            await monitored.Closed.WaitAsync(cancellation);
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException)
        {
            // The client has closed the session.
        }
        finally
        {
            _sessions.TryRemove(session);
        }
    }

    /// <summary>Returns a session. Waits for it if the client has not opened it yet.</summary>
    /// <param name="id">The session id, or empty for a client without a session.</param>
    /// <exception cref="EngineException">400: the client did not open the session in time.</exception>
    public async Task<ClientSession> GetAsync(string id, CancellationToken cancellation)
    {
        if (id.Length == 0)
        {
            return ClientSession.None;
        }

        while (true)
        {
            var opened = Volatile.Read(ref _opened).Task;
            if (_sessions.TryGetValue(id, out var session))
            {
                return session;
            }

            await Rendezvous.WaitAsync(opened, $"no active session for {id}", time, cancellation);
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
