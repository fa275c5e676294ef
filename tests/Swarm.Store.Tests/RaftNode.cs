using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Store.Consensus.Raft;
using Swarm.Store.Consensus.Raft.Disk;
using Swarm.Store.Replication;

namespace Swarm.Store.Tests;

/// <summary>A manager's store on the real Raft implementation, with its own directory.</summary>
internal sealed class RaftNode : IAsyncDisposable
{
    private RaftNode(string id, string directory, ReplicatedStore store, RaftConsensus consensus)
    {
        Id = id;
        Directory = directory;
        Store = store;
        Consensus = consensus;
    }

    internal string Id { get; }
    internal string Directory { get; }
    internal ReplicatedStore Store { get; }
    internal RaftConsensus Consensus { get; }

    internal static async Task<RaftNode> StartAsync(
        Network network,
        string id,
        string directory,
        RaftBootstrap bootstrap,
        Func<RaftOptions, RaftOptions>? configure = null,
        IRaftDisk? disk = null,
        ILoggerFactory? loggers = null
    )
    {
        var options = new RaftOptions
        {
            Directory = directory,
            NodeId = id,
            Bootstrap = bootstrap,
            DataKeys = TestKeys.One,
        };
        options = configure?.Invoke(options) ?? options;
        var transport = network.For(id);
        loggers ??= Logs(id);
        RaftConsensus? consensus = null;
        var store = new ReplicatedStore(
            id,
            state => consensus = new RaftConsensus(options, state, transport, TimeProvider.System, loggers, disk ?? LinuxDisk.Instance),
            transport,
            TimeProvider.System
        );
        var node = new RaftNode(id, directory, store, consensus!);
        try
        {
            await store.StartAsync(CancellationToken.None);
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }

        network.Attach(id, store);
        return node;
    }

    public ValueTask DisposeAsync() => Store.DisposeAsync();

    /// <summary>If SWARM_TEST_LOG is set to a path, the nodes append their log messages to that file.</summary>
    private static ILoggerFactory Logs(string id) =>
        Environment.GetEnvironmentVariable("SWARM_TEST_LOG") is { } path
            ? LoggerFactory.Create(logging => logging.SetMinimumLevel(LogLevel.Trace).AddProvider(new FileLog(path, id)))
            : NullLoggerFactory.Instance;

    private sealed class FileLog(string path, string id) : ILoggerProvider, ILogger
    {
        private static readonly Lock Writing = new();

        public ILogger CreateLogger(string category) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel level) => true;

        public void Log<TState>(
            LogLevel level,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> format
        )
        {
            lock (Writing)
            {
                File.AppendAllText(path, $"{DateTime.UtcNow:HH:mm:ss.fff} {id} {level} {format(state, exception)} {exception}\n");
            }
        }

        public void Dispose() { }
    }
}
