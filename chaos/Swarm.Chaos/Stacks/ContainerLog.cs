using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Swarm.Api.Client;
using Swarm.Chaos.Access;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Stacks;

/// <summary>Collects the output of one container across failures of its node. Only one thread at a time may add to it.</summary>
internal sealed class ContainerLog(ClusterAccess cluster, StackTask task)
{
    private const int MaxLines = 10_000;
    private const int MaxLength = 1000;
    private static readonly TimeSpan ReadLimit = TimeSpan.FromSeconds(5);

    private readonly ConcurrentQueue<(DateTimeOffset At, string Text)> _lines = new();
    private DateTimeOffset _latest;

    public static DateTimeOffset? TimeOf(string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var time) ? time : null;

    public IReadOnlyList<LogLine> Lines(DateTimeOffset zero) => [.. _lines.Select(line => new LogLine(line.At - zero, line.Text))];

    /// <summary>Adds the lines that are newer than those of the last call.</summary>
    /// <param name="follow">Waits until the container or its daemon ends.</param>
    public async Task ReadAsync(bool follow, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(follow ? Timeout.InfiniteTimeSpan : ReadLimit, cluster.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        var known = _latest;
        try
        {
            var frames = cluster
                .Client(task.Node)
                .LogsAsync(LogSource.Container, task.Container, follow, timestamps: true, $"{MaxLines}", both.Token);
            await foreach (var frame in frames)
            {
                foreach (var line in Encoding.UTF8.GetString(frame.Payload.Span).Split('\n'))
                {
                    if (line.Split(' ', 2) is [var stamp, var text] && TimeOf(stamp) is { } at && at > known)
                    {
                        Add(at, text.TrimEnd());
                    }
                }
            }
        }
        catch (Exception e) when ((e is IOException || ClusterAccess.IsNoAnswer(e)) && !cancellation.IsCancellationRequested)
        {
            // A fault has hit the node, or the container is removed. The next call reads what is left.
        }
    }

    private void Add(DateTimeOffset at, string text)
    {
        _latest = at;
        _lines.Enqueue((at, text.Length > MaxLength ? text[..MaxLength] + "…" : text));
        if (_lines.Count > MaxLines)
        {
            _lines.TryDequeue(out _);
        }
    }
}
