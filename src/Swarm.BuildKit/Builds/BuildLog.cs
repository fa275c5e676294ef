using Google.Protobuf;
using Swarm.BuildKit.Protocol;

namespace Swarm.BuildKit.Builds;

/// <summary>
/// The progress of a build as its history keeps it, for any number of readers. The output of steps is cut off at a limit,
/// and after twice that limit so is everything else. Thread-safe.
/// </summary>
public sealed class BuildLog
{
    /// <summary>Maximum size of the steps' output in bytes.</summary>
    public const int MaxOutput = 1 << 20;

    private const int MaxSteps = 10_000;

    private readonly Lock _gate = new();
    private readonly List<StatusResponse> _updates = [];
    private readonly Dictionary<string, (bool IsComplete, bool IsCached)> _steps = [];
    private TaskCompletionSource? _changed;
    private long _size;
    private int _warnings;
    private bool _isCut;
    private bool _hasEnded;

    public void Add(StatusResponse update)
    {
        lock (_gate)
        {
            foreach (var vertex in update.Vertexes.Where(vertex => _steps.Count < MaxSteps || _steps.ContainsKey(vertex.Digest)))
            {
                _steps[vertex.Digest] = (vertex.Completed is not null, vertex.Cached);
            }

            _warnings += update.Warnings.Count;
            var size = update.CalculateSize();
            if (update.Logs is [var output, ..] && (_isCut || _size + size > MaxOutput))
            {
                if (!_isCut)
                {
                    _isCut = true;
                    var notice = output.Clone();
                    notice.Msg = ByteString.CopyFromUtf8($"\n[the history keeps only the first {MaxOutput >> 20} MiB of output]\n");
                    Append(new StatusResponse { Logs = { notice } });
                }
            }
            else if (_size + size <= 2 * MaxOutput)
            {
                _size += size;
                Append(update.Logs.Count > 0 ? update : Redact(update.Clone()));
            }
        }
    }

    public void End()
    {
        lock (_gate)
        {
            _hasEnded = true;
            Signal();
        }
    }

    /// <summary>Writes the numbers of steps and warnings to a record.</summary>
    public void Count(BuildHistoryRecord record)
    {
        lock (_gate)
        {
            record.TotalSteps = _steps.Count;
            record.CompletedSteps = _steps.Values.Count(step => step.IsComplete);
            record.CachedSteps = _steps.Values.Count(step => step.IsCached);
            record.Warnings = _warnings;
        }
    }

    /// <summary>Returns everything so far as one message.</summary>
    public StatusResponse ToMessage()
    {
        lock (_gate)
        {
            return Merge(0);
        }
    }

    /// <summary>Sends everything from the start, until the build ends.</summary>
    public async Task FollowAsync(Func<StatusResponse, Task> send, CancellationToken cancellation)
    {
        for (var sent = 0; ; )
        {
            StatusResponse? news;
            Task? changed;
            lock (_gate)
            {
                (news, sent) = (sent < _updates.Count ? Merge(sent) : null, _updates.Count);
                changed = _hasEnded ? null : (_changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }

            if (news is not null)
            {
                await send(news);
            }

            if (changed is null)
            {
                return;
            }

            await changed.WaitAsync(cancellation);
        }
    }

    private static StatusResponse Redact(StatusResponse update)
    {
        foreach (var vertex in update.Vertexes)
        {
            (vertex.Name, vertex.Error) = (Redaction.Text(vertex.Name), Redaction.Text(vertex.Error));
        }

        foreach (var source in update.Warnings.Select(warning => warning.Info).OfType<SourceInfo>())
        {
            source.Data = ByteString.CopyFromUtf8(Redaction.Text(source.Data.ToStringUtf8()));
        }

        return update;
    }

    private StatusResponse Merge(int from)
    {
        var all = new StatusResponse();
        _updates[from..].ForEach(all.MergeFrom);
        return all;
    }

    private void Append(StatusResponse update)
    {
        _updates.Add(update);
        Signal();
    }

    private void Signal()
    {
        _changed?.SetResult();
        _changed = null;
    }
}
