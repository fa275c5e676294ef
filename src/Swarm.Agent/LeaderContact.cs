using Swarm.Model;

namespace Swarm.Agent;

/// <summary>Tracks whether the node has a session with a leader. Only the session's loop changes it.</summary>
internal sealed class LeaderContact(TimeProvider time)
{
    private readonly WakeUp _lost = new();
    private volatile Absence? _absence = new(time.GetTimestamp(), new CancellationTokenSource());

    /// <summary>How long there has been no session, or <c>null</c> while there is one.</summary>
    internal TimeSpan? AloneFor => _absence is { } absence ? time.GetElapsedTime(absence.Since) : null;

    /// <summary>Cancelled as soon as there is a session.</summary>
    internal CancellationToken Alone => _absence?.Ended.Token ?? new CancellationToken(canceled: true);

    internal void Open() => Interlocked.Exchange(ref _absence, null)?.Ended.Cancel();

    internal void Lose()
    {
        _absence ??= new(time.GetTimestamp(), new CancellationTokenSource());
        _lost.Set();
    }

    /// <summary>Completes while there is no session. For one waiter.</summary>
    internal async Task LostAsync(CancellationToken cancellation)
    {
        while (_absence is null)
        {
            await _lost.WaitAndResetAsync(cancellation);
        }
    }

    private sealed record Absence(long Since, CancellationTokenSource Ended);
}
