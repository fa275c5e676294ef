using System.Collections.Immutable;
using System.Diagnostics;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling;
using Swarm.Model;
using Swarm.Store;
using TaskStatus = Swarm.Model.TaskStatus;

namespace Swarm.Benchmarks;

/// <summary>
/// Measures the processor time of the scheduling loop on an in-process store, JIT-compiled: filtering, selecting nodes,
/// and applying the assignments.
/// </summary>
internal static class SchedulerBenchmark
{
    private const int Nodes = 5_000;

    /// <param name="runs">Number of runs per measurement.</param>
    public static void Measure(Results results, int runs)
    {
        // Warm up the JIT compiler, which takes about 200,000 placements.
        Run(services: 100, replicas: 1_000, new TaskSpec());
        Run(
            services: 100,
            replicas: 1_000,
            new TaskSpec { Placement = new Placement { SpreadOver = ["node.labels.zone", "node.labels.rack"] } }
        );
        Measure(results, runs, "100 services of 1,000 tasks", services: 100, replicas: 1_000, new TaskSpec());
        Measure(
            results,
            runs,
            "the same, spread over zones and racks",
            services: 100,
            replicas: 1_000,
            new TaskSpec { Placement = new Placement { SpreadOver = ["node.labels.zone", "node.labels.rack"] } }
        );
        Measure(
            results,
            runs,
            "the same, with reservations and two constraints",
            services: 100,
            replicas: 1_000,
            new TaskSpec
            {
                Reservations = new Resources { NanoCpus = 100_000_000, MemoryBytes = 64 << 20 },
                Placement = new Placement { Constraints = ["node.platform.os==linux", "node.labels.zone!=zone-9"] },
            }
        );
        Measure(results, runs, "5,000 services of one task", services: 5_000, replicas: 1, new TaskSpec());
    }

    private static void Measure(Results results, int runs, string what, int services, int replicas, TaskSpec spec) =>
        results.Add(
            $"placements on 5,000 nodes: {what}",
            [.. Enumerable.Range(0, runs).Select(_ => services * replicas / Run(services, replicas, spec) / 1000)],
            "thousand/s"
        );

    /// <summary>Returns the processor time in seconds until all tasks are placed.</summary>
    private static double Run(int services, int replicas, TaskSpec spec)
    {
        var store = new MemoryStore(TimeProvider.System);
        var loop = new SchedulingLoop();
        using var watch = store.Watch();
        foreach (var transaction in Creating(services, replicas, spec))
        {
            Commit(store, transaction);
        }

        GC.Collect();
        var before = Process.GetCurrentProcess().TotalProcessorTime;
        loop.Reset(watch.Start, TimeSpan.Zero);
        for (var isBusy = true; isBusy; )
        {
            while (watch.TryRead() is { } commit)
            {
                loop.Observe(commit);
            }

            var batch = new ChangeBatch(StoreTransaction.MaxChanges);
            loop.Decide(store.View, batch, DateTimeOffset.UnixEpoch, TimeSpan.Zero);
            isBusy = !batch.IsEmpty;
            if (isBusy)
            {
                Commit(store, batch.Transaction);
            }
        }

        var spent = Process.GetCurrentProcess().TotalProcessorTime - before;
        var placed = store.View.Tasks.Count(task => task.Status.State == TaskState.Assigned);
        return placed == services * replicas
            ? spent.TotalSeconds
            : throw new InvalidOperationException($"{placed} of {services * replicas} tasks were placed");
    }

    private static IEnumerable<StoreTransaction> Creating(int services, int replicas, TaskSpec spec)
    {
        IEnumerable<IStoreObject> nodes = Enumerable
            .Range(0, Nodes)
            .Select(i => new Node
            {
                Id = $"node{i:0000}",
                Status = new NodeStatus { State = NodeState.Ready },
                Spec = new NodeSpec
                {
                    Annotations = new Annotations
                    {
                        Labels = ImmutableSortedDictionary.CreateRange<string, string>(
                            StringComparer.Ordinal,
                            [new("zone", $"zone-{i % 10}"), new("rack", $"rack-{i % 250}")]
                        ),
                    },
                },
                Description = new NodeDescription
                {
                    Platform = new Platform { Os = "linux", Architecture = "x86_64" },
                    Resources = new Resources { NanoCpus = 32_000_000_000, MemoryBytes = 128L << 30 },
                },
            });
        var tasks = Enumerable
            .Range(0, services * replicas)
            .Select(i => new SwarmTask
            {
                Id = $"task{i:000000}",
                ServiceId = $"service{i / replicas}",
                Slot = (ulong)(i % replicas) + 1,
                Spec = spec,
                DesiredState = TaskState.Running,
                Status = new TaskStatus { State = TaskState.Pending },
            });
        foreach (var chunk in nodes.Concat(tasks).Chunk(StoreTransaction.MaxChanges))
        {
            var transaction = new StoreTransaction();
            foreach (var one in chunk)
            {
                _ = one is Node node ? transaction.Create(node) : transaction.Create((SwarmTask)one);
            }

            yield return transaction;
        }
    }

    internal static void Commit(MemoryStore store, StoreTransaction transaction)
    {
        if (!store.CommitAsync(transaction, CancellationToken.None).Result.IsCommitted)
        {
            throw new InvalidOperationException("the store rejected a transaction");
        }
    }
}
