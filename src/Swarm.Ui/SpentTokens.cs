using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Operations.Ui;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Ui;

/// <summary>
/// Knows the login codes that were used and the sessions that have logged out. The page must work without a leader, so this manager also
/// remembers them by itself, and tells the others as soon as it can. Thread-safe.
/// </summary>
internal sealed partial class SpentTokens
{
    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(3),
        RetryDelay = TimeSpan.FromMilliseconds(250);

    private readonly IObjectStore _store;
    private readonly UnsharedTokens _unshared;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<long, UiToken> _here = new();
    private readonly Channel<UiToken> _toShare = Channel.CreateUnbounded<UiToken>();

    /// <summary>The open requests, with their sessions. A request may remove itself while it is cancelled, so none is disposed.</summary>
    private readonly ConcurrentDictionary<CancellationTokenSource, UiToken> _requests = new();

    /// <param name="file">Keeps the tokens that the others do not know yet.</param>
    internal SpentTokens(IObjectStore store, string file, TimeProvider time, ILogger logger)
    {
        (_store, _unshared, _time, _logger) = (store, new UnsharedTokens(file, logger), time, logger);
        foreach (var token in _unshared.Load())
        {
            _here[token.Id] = token;
            _toShare.Writer.TryWrite(token);
        }
    }

    internal bool Contains(UiToken token) => _here.ContainsKey(token.Id) || IsShared(token);

    /// <summary>Returns whether the other managers refuse the token too.</summary>
    internal bool IsShared(UiToken token) => _store.View.Cluster?.Ui?.Spent.Any(spent => spent.Id == token.Id) == true;

    /// <summary>Returns false if the token was spent before.</summary>
    internal async Task<bool> TrySpendAsync(UiToken token)
    {
        foreach (var expired in _here.Where(spent => spent.Value.Expires <= _time.GetUtcNow()))
        {
            _here.TryRemove(expired);
        }

        if (Contains(token) || !_here.TryAdd(token.Id, token))
        {
            return false;
        }

        EndRequests();
        _unshared.Add(token);
        if (await TryCommitAsync(token) is { } isFirst)
        {
            _unshared.Remove(token);
            return isFirst;
        }

        LogOnlyHere();
        _toShare.Writer.TryWrite(token);
        return true;
    }

    /// <summary>Commits the tokens that were spent without a leader.</summary>
    internal async Task ShareAsync(CancellationToken cancellation)
    {
        await foreach (var token in _toShare.Reader.ReadAllAsync(cancellation))
        {
            while (await TryCommitAsync(token).WaitAsync(cancellation) is null)
            {
                await Task.Delay(RetryDelay, _time, cancellation);
            }

            _unshared.Remove(token);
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

    /// <summary>Returns whether no manager has spent the token before, or <c>null</c> if the cluster takes no change now.</summary>
    private async Task<bool?> TryCommitAsync(UiToken token)
    {
        if (_store.Leadership.LeaderId is null)
        {
            return null;
        }

        using var timeout = new CancellationTokenSource(CommitTimeout, _time);
        try
        {
            return await new UiControl(_store).TrySpendAsync(token, _time.GetUtcNow(), timeout.Token);
        }
        catch (Exception e) when (e is NoLeaderException or ControlException or OperationCanceledException)
        {
            LogNotCommitted(e.Message);
            return null;
        }
    }

    [LoggerMessage(8104, LogLevel.Warning, "The other managers accept a link or a session that was used up here, until there is a leader")]
    private partial void LogOnlyHere();

    [LoggerMessage(8105, LogLevel.Debug, "Could not record a link or a session as used up: {Reason}")]
    private partial void LogNotCommitted(string reason);
}
