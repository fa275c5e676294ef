using System.Collections.Immutable;
using System.Threading.Channels;
using Swarm.Engine.Events;
using Swarm.Model;

namespace Swarm.Images.Events;

/// <summary>
/// Events of this node: a history of the last <see cref="Thresholds.PastEvents"/> events and a stream for each listener. Publishing
/// never blocks. The stream of a listener that is more than <see cref="ListenerQueue"/> events behind fails, because it
/// would miss some.
/// </summary>
public sealed class EventBus(TimeProvider time)
{
    public const int ListenerQueue = 16 * 1024;

    /// <summary>
    /// Maximum total length of all attributes in the history. Container events include labels, which may be megabytes
    /// long.
    /// </summary>
    private const long MaxHistoryText = 1 << 20;

    private readonly Lock _lock = new();
    private ImmutableQueue<EngineEvent> _recent = [];
    private ImmutableList<Channel<EngineEvent>> _listeners = [];
    private int _count;
    private long _historyText;
    private long _published;

    /// <summary>Number of events since the daemon started.</summary>
    public long Published => Volatile.Read(ref _published);

    /// <summary>Number of current listeners.</summary>
    public int Listeners => Volatile.Read(ref _listeners).Count;

    /// <param name="scope">"local" for events of this node, "swarm" for cluster events, which every manager publishes.</param>
    public void Publish(string type, string action, string actorId, IReadOnlyDictionary<string, string> attributes, string scope = "local")
    {
        var now = time.GetUtcNow();
        var isContainer = type == "container";
        var message = new EngineEvent
        {
            Type = type,
            Action = action,
            Actor = new EventActor(actorId, attributes),
            Scope = scope,
            Time = now.ToUnixTimeSeconds(),
            TimeNano = (now - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick,
            Status = isContainer || type == "image" ? action : null,
            Id = isContainer || type == "image" ? actorId : null,
            From = isContainer ? attributes.GetValueOrDefault("image") : null,
        };

        lock (_lock)
        {
            _published++;
            _recent = _recent.Enqueue(message);
            _historyText += AttributeLength(message);
            for (_count++; _count > Thresholds.Current.PastEvents || _historyText > MaxHistoryText; _count--)
            {
                _recent = _recent.Dequeue(out var oldest);
                _historyText -= AttributeLength(oldest);
            }

            foreach (var listener in _listeners)
            {
                if (!listener.Writer.TryWrite(message))
                {
                    _listeners = _listeners.Remove(listener);
                    listener.Writer.TryComplete(new IOException($"the client is more than {ListenerQueue} events behind"));
                }
            }
        }
    }

    /// <summary>Returns the history and a stream of all later events, without a gap.</summary>
    public EventSubscription Subscribe()
    {
        var channel = Channel.CreateBounded<EngineEvent>(ListenerQueue);
        lock (_lock)
        {
            _listeners = _listeners.Add(channel);
            return new EventSubscription([.. _recent], channel.Reader, () => Remove(channel));
        }
    }

    private static long AttributeLength(EngineEvent message) =>
        message.Actor.Attributes.Sum(pair => (long)pair.Key.Length + pair.Value.Length);

    private void Remove(Channel<EngineEvent> channel)
    {
        lock (_lock)
        {
            _listeners = _listeners.Remove(channel);
        }

        channel.Writer.TryComplete();
    }
}

/// <summary>A subscription to events. Dispose it to unsubscribe.</summary>
public sealed class EventSubscription(IReadOnlyList<EngineEvent> recent, ChannelReader<EngineEvent> live, Action end) : IDisposable
{
    public IReadOnlyList<EngineEvent> Recent => recent;
    public ChannelReader<EngineEvent> Live => live;

    public void Dispose() => end();
}
