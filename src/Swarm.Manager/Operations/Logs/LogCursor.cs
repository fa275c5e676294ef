using Swarm.Rpc.Work;

namespace Swarm.Manager.Operations.Logs;

/// <summary>
/// The place up to which a task's log was received: the first line with the latest time, and the number of lines from there on. Asking a
/// node for later times would get nothing after its clock was set back.
/// </summary>
internal sealed class LogCursor
{
    private long _latest;
    private long _received;
    private long _repeated;

    /// <summary>Returns the request that continues the log. Its response begins with lines that <see cref="Advance"/> drops.</summary>
    internal TaskLogRequest Resume(TaskLogRequest request)
    {
        _repeated = _received;
        return _received == 0 ? request : request with { Since = new DateTimeOffset(_latest, TimeSpan.Zero), Tail = null };
    }

    /// <summary>Returns the batch without the lines that were received before.</summary>
    internal LogBatch Advance(LogBatch batch)
    {
        ReadOnlyMemory<byte> rest = batch.Lines,
            news = batch.Lines;
        while (LogLines.TryRead(ref rest, out var line))
        {
            if (line.Ticks > _latest)
            {
                (_latest, _received, _repeated) = (line.Ticks, 1, 0);
            }
            else if (_repeated > 0)
            {
                (news, _repeated) = (rest, _repeated - 1);
            }
            else
            {
                _received++;
            }
        }

        return news.Length == batch.Lines.Length ? batch : batch with { Lines = news.ToArray() };
    }
}
