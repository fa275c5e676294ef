using Swarm.Store.Consensus;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Tests.Histories;

/// <summary>Carries the managers' messages, and loses, repeats and delays them.</summary>
/// <param name="find">Returns the present process of a node.</param>
internal sealed class LossyNetwork(World world, Func<string, Manager> find)
{
    /// <summary>The real transport refuses a message of four times the size at which appends are split.</summary>
    private const int MaxMessageBytes = 4 * Manager.MaxAppendBytes;

    /// <summary>Most nodes catch up when a storm has ended. So even then, one such reply of each node may get lost in this time.</summary>
    private static readonly TimeSpan LossInterval = TimeSpan.FromSeconds(5);

    private readonly HashSet<(string From, string To)> _cuts = [];
    private readonly HashSet<(string Node, long Interval)> _lossy = [];

    internal event Action<Message>? Sent;

    /// <summary>Is raised when the receiver has replied, whether or not the reply arrives.</summary>
    internal event Action<Message, ReadOnlyMemory<byte>>? Answered;

    /// <summary>The chance of each of the three faults for a message.</summary>
    internal double FaultRate { get; set; }

    internal RaftKind? LostKind { get; set; }

    internal void Cut(IEnumerable<string> senders, IEnumerable<string> receivers) =>
        _cuts.UnionWith(senders.SelectMany(from => receivers.Select(to => (from, to))));

    internal void Heal()
    {
        _cuts.Clear();
        LostKind = null;
    }

    internal async Task<ReadOnlyMemory<byte>> CallAsync(Message message, CancellationToken cancellation)
    {
        Sent?.Invoke(message);
        if (message.Bytes.Length > MaxMessageBytes)
        {
            throw new IOException("the message is too large");
        }

        var reply = new TaskCompletionSource<ReadOnlyMemory<byte>>(TaskCreationOptions.RunContinuationsAsynchronously);
        var handlerToken = world.OneOf(cancellation, CancellationToken.None);
        if (message.Kind != LostKind)
        {
            Carry(message.From, message.To, () => world.Watch(HandleAsync(message, reply, handlerToken)));
        }

        if (world.Chance(FaultRate))
        {
            world.Count("repeated messages");
            world.After(world.UpTo(3000), () => world.Watch(HandleAsync(message, reply: new(), CancellationToken.None)));
        }

        return await reply.Task.WaitAsync(cancellation);
    }

    private void Carry(string from, string to, Action arrive)
    {
        if (!_cuts.Contains((from, to)) && !world.Chance(FaultRate))
        {
            world.After(world.UpTo(world.Chance(FaultRate) ? 3000 : 5), arrive);
        }
    }

    private async Task HandleAsync(Message message, TaskCompletionSource<ReadOnlyMemory<byte>> reply, CancellationToken cancellation)
    {
        var receiver = find(message.To);
        if (!receiver.IsUp)
        {
            Carry(message.To, message.From, () => reply.SetException(new PeerUnreachableException($"{message.To} is down")));
            return;
        }

        try
        {
            var answer = await receiver.Raft.HandleAsync(message.From, message.Bytes, cancellation);
            if (receiver.IsUp)
            {
                Record(message, () => message.Describe(answer));
                Answered?.Invoke(message, answer);

                if (
                    message.CatchesUp
                    && Message.Accepts(answer)
                    && world.Chance(0.4)
                    && _lossy.Add((message.To, world.Time.Elapsed.Ticks / LossInterval.Ticks))
                )
                {
                    world.Record("== that reply is lost");
                    return;
                }

                Carry(message.To, message.From, () => reply.SetResult(answer));
            }
        }
        catch (Exception refusal) when (refusal is IOException or InvalidDataException or OperationCanceledException || !receiver.IsUp)
        {
            Record(message, () => refusal.Message);
            Carry(message.To, message.From, () => reply.SetException(new IOException(refusal.Message)));
        }
    }

    private void Record(Message message, Func<string> outcome)
    {
        if (!message.IsMeasurement)
        {
            world.Record(() => $"{message}; {outcome()}");
        }
    }
}
