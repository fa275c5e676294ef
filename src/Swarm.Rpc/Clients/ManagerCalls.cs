using Swarm.Model;

namespace Swarm.Rpc.Clients;

/// <summary>
/// Finds a manager that responds: tries the last one that did, then the others in random order. If a manager names the
/// leader, that one is tried next. The delay between rounds increases.
/// </summary>
/// <param name="includeUnconfirmed">
/// Also tries nodes that are only said to be managers (<see cref="PeerAddressBook.Unconfirmed"/>), after all others.
/// For calls whose response proves it.
/// </param>
internal sealed class ManagerCalls(PeerAddressBook managers, Random random, TimeProvider time, bool includeUnconfirmed = false)
{
    internal const int MaxRounds = 6;

    /// <summary>Maximum number of times per round that a named leader is tried next.</summary>
    internal const int MaxHints = 4;

    internal static readonly TimeSpan FirstWait = TimeSpan.FromMilliseconds(100);
    internal static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    private volatile string? _lastAnswered;

    /// <summary>Number of times to try all managers.</summary>
    internal int Rounds { get; init; } = MaxRounds;

    /// <inheritdoc cref="CallAsync{T}(Func{string, int, CancellationToken, Task{T}}, CancellationToken)"/>
    internal Task<T> CallAsync<T>(Func<string, CancellationToken, Task<T>> call, CancellationToken cancellation) =>
        CallAsync((address, _, token) => call(address, token), cancellation);

    /// <param name="call">
    /// Receives the address and the round, starting at 1. A call may use a longer timeout in later rounds.
    /// </param>
    /// <exception cref="RpcFault">The manager's rejection, or the last error after all rounds.</exception>
    internal async Task<T> CallAsync<T>(Func<string, int, CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        var wait = FirstWait;
        for (var round = 1; ; round++)
        {
            var (answered, answer, failure) = await RoundAsync(call, round, cancellation);
            if (answered)
            {
                return answer!;
            }

            if (round == Rounds)
            {
                throw failure!;
            }

            await Task.Delay(wait * Jitter(), time, cancellation);
            wait = Backoff.Next(wait, MaxWait);
        }
    }

    private async Task<(bool Answered, T? Answer, RpcFault? Failure)> RoundAsync<T>(
        Func<string, int, CancellationToken, Task<T>> call,
        int round,
        CancellationToken cancellation
    )
    {
        var failure = new RpcFault(RpcStatus.Unavailable, "no known managers of the swarm");
        var next = new LinkedList<string>(Candidates());
        var asked = new HashSet<string>(StringComparer.Ordinal);
        var hints = 0;
        RpcFault? removal = null;
        while (next.First is { } candidate)
        {
            next.RemoveFirst();
            if (!asked.Add(candidate.Value))
            {
                continue;
            }

            try
            {
                var answer = await call(candidate.Value, round, cancellation);
                _lastAnswered = candidate.Value;
                return (true, answer, null);
            }
            catch (RpcFault fault) when (fault.IsCallerRemoved)
            {
                // A recovery that has left this manager behind may have undone the removal. Another one then accepts the call.
                removal = fault;
            }
            catch (RpcFault fault) when (fault.Status is RpcStatus.NotLeader or RpcStatus.Unavailable)
            {
                failure = fault;
                if (fault is { Status: RpcStatus.NotLeader, LeaderAddress: { } leader } && hints++ < MaxHints)
                {
                    next.AddFirst(leader);
                }
            }
        }

        if (removal is not null)
        {
            throw removal;
        }

        return (false, default, failure);
    }

    private IEnumerable<string> Candidates()
    {
        var known = managers.Addresses.Values.ToArray();
        var unconfirmed = includeUnconfirmed ? managers.Unconfirmed.Values.ToArray() : [];
        lock (random)
        {
            random.Shuffle(known);
            random.Shuffle(unconfirmed);
        }

        // The last manager that responded may have been demoted or have moved since.
        string[] last = _lastAnswered is { } answered && (known.Contains(answered) || unconfirmed.Contains(answered)) ? [answered] : [];
        return [.. last, .. known, .. unconfirmed];
    }

    private double Jitter()
    {
        lock (random)
        {
            return 0.5 + (random.NextDouble() / 2);
        }
    }
}
