using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Manager;
using Swarm.Manager.Allocation.Networks;
using Swarm.Manager.Dispatch;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Benchmarks.Convergence;

/// <summary>Five nodes managed by the real control loops, with one network shared by all tasks.</summary>
internal sealed class TableCluster : IAsyncDisposable
{
    public const int Nodes = 5;
    public const string Network = "appnetwork123456789012345";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly CancellationTokenSource _end = new();
    private readonly List<TableNode> _nodes = [];
    private readonly string _folder = RunFolder.Create();
    private Task _loops = Task.CompletedTask;
    private Task _following = Task.CompletedTask;

    private TableCluster() { }

    public TimedStore Store { get; } = new();

    /// <summary>Store indexes at which the network's table changed.</summary>
    public List<long> Changes { get; } = [];

    public static async Task<TableCluster> StartAsync()
    {
        var cluster = new TableCluster();
        var store = cluster.Store;
        await cluster.CommitAsync(
            new StoreTransaction()
                .Create(new Cluster { Id = "cluster" })
                .Create(
                    new Network
                    {
                        Id = Network,
                        Annotations = new Annotations { Name = "app" },
                        Vni = 4097,
                        Pools = [new NetworkPool { Subnet = "10.64.0.0/20", Gateway = "10.64.0.1" }],
                    }
                )
        );
        var dispatcher = new Dispatcher(store, TimeProvider.System, new Random(1), NullLoggerFactory.Instance);
        cluster._loops = new ManagerLoops(store, dispatcher, TimeProvider.System, new Random(2), NullLoggerFactory.Instance).RunAsync(
            cluster._end.Token
        );
        for (var number = 1; number <= Nodes; number++)
        {
            await cluster.CommitAsync(
                new StoreTransaction().Create(new Node { Id = string.Create(CultureInfo.InvariantCulture, $"node{number}") })
            );
            cluster._nodes.Add(await TableNode.StartAsync(number, cluster._folder, dispatcher));
        }

        cluster._following = cluster.FollowAsync();
        return cluster;
    }

    public async Task CommitAsync(StoreTransaction transaction)
    {
        var result = await Store.CommitAsync(transaction, CancellationToken.None);
        if (!result.IsCommitted)
        {
            throw new InvalidOperationException($"not committed: {result.Status} of {result.ObjectId}");
        }
    }

    public Task CreateServiceAsync(string name, ulong replicas) =>
        CommitAsync(
            new StoreTransaction().Create(
                new Service
                {
                    Id = name,
                    Spec = new ServiceSpec
                    {
                        Annotations = new Annotations { Name = name },
                        Replicas = replicas,
                        Task = new TaskSpec
                        {
                            Container = new ContainerSpec { Image = "busybox:latest" },
                            Networks = [new NetworkAttachmentConfig { Target = Network }],
                        },
                    },
                }
            )
        );

    /// <summary>Scales a service. Retries if the service was changed concurrently.</summary>
    public async Task ScaleAsync(string name, ulong replicas)
    {
        while (true)
        {
            var service = Store.View.Services.Find(name)!;
            var scaled = service with { Spec = service.Spec with { Replicas = replicas } };
            if ((await Store.CommitAsync(new StoreTransaction().Update(scaled), CancellationToken.None)).IsCommitted)
            {
                return;
            }
        }
    }

    public async Task UntilAsync(string what, Func<bool> holds)
    {
        var watch = Stopwatch.StartNew();
        var nextReport = ReportInterval;
        while (!holds())
        {
            if (watch.Elapsed > Limit)
            {
                throw new TimeoutException($"{what}: not within {Limit.TotalMinutes:0} minutes; {State()}");
            }

            if (watch.Elapsed > nextReport)
            {
                nextReport += ReportInterval;
                Console.Error.WriteLine($"{what}: not yet; {State()}");
            }

            await Task.Delay(PollInterval);
        }
    }

    public int Running => Store.View.Tasks.Count(task => task is { Status.State: TaskState.Running, DesiredState: TaskState.Running });

    private string State() =>
        string.Join(
            ", ",
            Store
                .View.Tasks.CountBy(task => $"{task.Status.State} {task.Status.Error}{task.Status.Message}")
                .OrderByDescending(pair => pair.Value)
                .Take(5)
                .Select(pair => $"{pair.Value} {pair.Key}")
        );

    /// <summary>Waits until every node has the newest table.</summary>
    public Task SettledAsync() => UntilAsync("all nodes have the newest table", () =>
        {
            long last;
            lock (Changes)
            {
                last = Changes.LastOrDefault();
            }

            return _nodes.All(node => node.Tables.TryGetValue(Network, out var table) && table.Index >= last);
        });

    /// <summary>
    /// Returns the milliseconds from the commit of each change after <paramref name="from"/> until all nodes had
    /// applied it.
    /// </summary>
    public List<double> Latencies(int from)
    {
        List<long> changes;
        lock (Changes)
        {
            changes = [.. Changes.Skip(from)];
        }

        var applied = _nodes.ConvertAll(node => node.Applied.Where(one => one.NetworkId == Network).ToList());
        return changes.ConvertAll(index =>
            applied.Max(node =>
                Stopwatch.GetElapsedTime(Store.CommittedAt(index), node.First(one => one.Index >= index).At).TotalMilliseconds
            )
        );
    }

    /// <summary>
    /// Returns the differences between the store and the nodes' tables, and between the tables and the kernel.
    /// </summary>
    public async Task<List<string>> DifferencesAsync()
    {
        using var tables = new NetworkTables(Store);
        var wanted = tables.Take().ByNetwork[Network];
        var differences = new List<string>();
        foreach (var node in _nodes)
        {
            differences.AddRange(NetworkCheck.Differences(wanted, node.Tables[Network]));
            differences.AddRange(await node.GetDifferencesAsync(Network, CancellationToken.None));
        }

        return differences;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _loops.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var node in _nodes)
        {
            await node.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
        _end.Dispose();
    }

    private async Task FollowAsync()
    {
        using var watch = Store.Watch();
        var builder = new NetworkTablesBuilder(watch.Start);
        var snapshot = builder.Take(watch.Start, new NetworkSnapshot(StoreView.Empty, ImmutableDictionary<string, NetworkTable>.Empty));
        while (true)
        {
            await watch.WaitAsync(_end.Token);
            var commit = watch.TryRead() ?? throw new InvalidOperationException("the watch fell behind");
            builder.Observe(commit);
            var next = builder.Take(commit.View, snapshot);
            if (!ReferenceEquals(next.ByNetwork.GetValueOrDefault(Network), snapshot.ByNetwork.GetValueOrDefault(Network)))
            {
                lock (Changes)
                {
                    Changes.Add(commit.View.Index);
                }
            }

            snapshot = next;
        }
    }
}
