using System.Diagnostics;
using Swarm.Manager.Operations.Checkups;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Benchmarks;

/// <summary>Measures the doctor's checks of room and zones on an in-process store, in clusters where they name every service.</summary>
internal static class DoctorBenchmark
{
    private const int Nodes = 100,
        Tasks = 10_000,
        TasksPerNode = Tasks / Nodes;

    public static void Measure(Results results, int runs)
    {
        foreach (var replicas in new[] { 1, 10 })
        {
            var view = FullCluster(replicas);
            results.Add(
                $"the doctor's checks of {Nodes} full nodes with {Tasks:N0} tasks of {view.Services.Count:N0} services",
                [.. Enumerable.Range(0, runs).Select(_ => Check(view))],
                "s"
            );
        }
    }

    private static double Check(StoreView view)
    {
        var watch = Stopwatch.StartNew();
        if (new PlacementRisks(view).Find().Count < view.Services.Count)
        {
            throw new InvalidOperationException("the doctor has not named every service");
        }

        return watch.Elapsed.TotalSeconds;
    }

    /// <summary>All replicas of a service are on one node.</summary>
    private static StoreView FullCluster(int replicas)
    {
        var spec = new TaskSpec
        {
            Reservations = new() { MemoryBytes = 1 },
            Placement = new() { SpreadOver = ["node.labels.zone"] },
        };
        var nodes = Enumerable
            .Range(0, Nodes)
            .Select(index => new Node
            {
                Id = $"node{index}",
                Status = new() { State = NodeState.Ready },
                Spec = new() { Annotations = new() { Labels = new Annotations().Labels.Add("zone", $"zone{index % 3}") } },
                Description = new() { Resources = new() { MemoryBytes = TasksPerNode } },
            });
        var services = Enumerable
            .Range(0, Tasks / replicas)
            .Select(index => new Service
            {
                Id = $"service{index}",
                Spec = new()
                {
                    Annotations = new() { Name = $"service{index}" },
                    Replicas = (ulong)replicas,
                    Task = spec,
                },
            });
        var tasks = Enumerable
            .Range(0, Tasks)
            .Select(index => new SwarmTask
            {
                Id = $"task{index}",
                ServiceId = $"service{index / replicas}",
                NodeId = $"node{index / TasksPerNode}",
                Slot = (ulong)(index % replicas) + 1,
                Spec = spec,
                DesiredState = TaskState.Running,
                Status = new() { State = TaskState.Running },
            });
        var store = new MemoryStore(TimeProvider.System);
        foreach (var chunk in nodes.Concat<IStoreObject>(services).Concat(tasks).Chunk(StoreTransaction.MaxChanges))
        {
            SchedulerBenchmark.Commit(store, chunk.Aggregate(new StoreTransaction(), (transaction, record) => transaction.Create(record)));
        }

        return store.View;
    }
}
