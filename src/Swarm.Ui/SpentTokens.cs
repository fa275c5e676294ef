using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Operations.Ui;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Ui;

/// <summary>
/// Knows the login codes that were used and the sessions that have logged out. The page must work without a leader, so this manager also
/// remembers them by itself. Thread-safe.
/// </summary>
internal sealed partial class SpentTokens(IObjectStore store, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<long, UiToken> _here = new();

    /// <summary>The open requests, with their sessions. A request may remove itself while it is cancelled, so none is disposed.</summary>
    private readonly ConcurrentDictionary<CancellationTokenSource, UiToken> _requests = new();

    internal bool Contains(UiToken token) =>
        _here.ContainsKey(token.Id) || store.View.Cluster?.Ui?.Spent.Any(spent => spent.Id == token.Id) == true;

    /// <summary>Returns false if the token was spent before.</summary>
    internal async Task<bool> TrySpendAsync(UiToken token)
    {
        foreach (var expired in _here.Where(spent => spent.Value.Expires <= time.GetUtcNow()))
        {
            _here.TryRemove(expired);
        }

        if (Contains(token) || !_here.TryAdd(token.Id, token))
        {
            return false;
        }

        EndRequests();
        using var timeout = new CancellationTokenSource(CommitTimeout, time);
        try
        {
            return await new UiControl(store).TrySpendAsync(token, time.GetUtcNow(), timeout.Token);
        }
        catch (Exception e) when (e is NoLeaderException or ControlException or OperationCanceledException)
        {
            LogOnlyHere(e.Message);
            return true;
        }
    }

    /// <summary>Runs a request, and cancels it when its session logs out.</summary>
    internal async Task RunAsync(UiToken session, Func<CancellationToken, Task> respond)
    {
        var request = new CancellationTokenSource();
        _requests[request] = session;
        try
        {
            EndRequests();
            await respond(request.Token);
        }
        finally
        {
            _requests.TryRemove(request, out _);
        }
    }

    /// <summary>Cancels the requests of sessions that have logged out, here or on another manager.</summary>
    internal void EndRequests()
    {
        foreach (var (request, _) in _requests.Where(open => Contains(open.Value)))
        {
            request.Cancel();
        }
    }

    [LoggerMessage(8104, LogLevel.Warning, "The other managers may still accept a link or a session that was used up here: {Reason}")]
    private partial void LogOnlyHere(string reason);
}
