using System.Collections.Concurrent;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Volumes;

namespace Swarm.Manager.Dispatch;

/// <summary>Asks a node for its volumes through the heartbeats of its session, as one behind a NAT needs. Thread-safe.</summary>
internal sealed class VolumeQuestions
{
    private readonly ConcurrentDictionary<long, TaskCompletionSource<CopyList?>> _open = [];
    private long _last;

    /// <summary>Returns a list that is newer than this call, or <c>null</c> if none arrives in time.</summary>
    internal async Task<CopyList?> AskAsync(TimeSpan limit, TimeProvider time, CancellationToken cancellation)
    {
        var number = Interlocked.Increment(ref _last);
        var answer = new TaskCompletionSource<CopyList?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _open[number] = answer;
        using var timer = time.CreateTimer(_ => answer.TrySetResult(null), null, limit, Timeout.InfiniteTimeSpan);
        using var cancelled = cancellation.Register(() => answer.TrySetCanceled(cancellation));
        try
        {
            return await answer.Task;
        }
        finally
        {
            _open.TryRemove(number, out _);
        }
    }

    /// <summary>Takes the answer of a heartbeat, and returns the question for its response.</summary>
    internal long Exchange(HeartbeatRequest request)
    {
        if (request.Volumes is { } list)
        {
            foreach (var answered in _open.Where(question => question.Key <= request.VolumeQuestion))
            {
                answered.Value.TrySetResult(list);
                _open.TryRemove(answered);
            }
        }

        return _open.IsEmpty ? 0 : Interlocked.Read(ref _last);
    }
}
