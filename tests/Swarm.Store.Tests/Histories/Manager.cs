using Microsoft.Extensions.Logging;
using Swarm.Store.Consensus;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Tests.Histories;

/// <summary>One process of a node, with the real consensus. Its log is open from the end of the previous process.</summary>
internal sealed class Manager : IPeerTransport, ILoggerFactory, ILogger
{
    internal const int MaxAppendBytes = 300;

    private readonly World _world;
    private readonly LossyNetwork _network;

    /// <exception cref="UntrustedLogException">The disk is damaged.</exception>
    internal Manager(World world, LossyNetwork network, RaftOptions options, VolatileDisk disk)
    {
        (_world, _network, Id, Disk) = (world, network, options.NodeId, disk);
        Raft = new RaftConsensus(options, Ledger, this, world.Time, this, disk);
    }

    /// <summary>Is raised at each message of the log, where another thread could do something.</summary>
    internal event Action? Interruptible;

    internal string Id { get; }
    internal VolatileDisk Disk { get; }
    internal RaftConsensus Raft { get; }
    internal Ledger Ledger { get; } = new();
    internal bool HasStarted { get; private set; }
    internal bool HasEnded { get; private set; }
    internal bool IsUp { get; private set; }

    /// <summary>The entries that this log was seen to have.</summary>
    internal HashSet<Entry> Seen { get; } = [];

    internal async Task StartAsync()
    {
        HasStarted = true;
        await UnlessEndedAsync(Raft.StartAsync(CancellationToken.None));
        IsUp = !HasEnded;
    }

    /// <summary>Waits for a call that a crash of this process may break off.</summary>
    internal async Task UnlessEndedAsync(Task call)
    {
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!HasEnded)
        {
            await call;
        }
    }

    /// <summary>From now on, nothing that this process does has any effect.</summary>
    internal void End() => (HasEnded, IsUp, Disk.BeforeChange) = (true, false, null);

    public Task<ReadOnlyMemory<byte>> CallAsync(string nodeId, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        if (HasEnded)
        {
            return Task.FromException<ReadOnlyMemory<byte>>(new IOException("the process has ended"));
        }

        return _network.CallAsync(new Message(Id, nodeId, request.ToArray()), cancellation);
    }

    public void Log<TState>(LogLevel level, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> format)
    {
        if (!HasEnded && level >= LogLevel.Warning && exception is not null)
        {
            _world.Violate($"{Id} logs a stack trace: {format(state, exception)}: {exception}");
        }

        if (!HasEnded && eventId.Name == "LogSnapshotInstalled")
        {
            _world.Count("installed snapshots");
        }

        // The store's own events. Those of DotNext would hide the others.
        if (!HasEnded && eventId.Id is >= 2000 and < 3000)
        {
            _world.Record(() => $"{Id}: {format(state, exception)}");
        }

        Interruptible?.Invoke();
    }

    public bool IsEnabled(LogLevel logLevel) => true;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Dispose() { }
}
