using System.Diagnostics;
using Swarm.Api.Volumes;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Benchmarks;

/// <summary>Measures the manager's work for `node data NODE`, with 3,000 services that have a volume each on three nodes.</summary>
internal static class InventoryBenchmark
{
    private const int Volumes = 3000,
        Nodes = 3,
        Queries = 100;

    public static async Task MeasureAsync(Results results)
    {
        var store = new MemoryStore(TimeProvider.System);
        var nodes = Enumerable.Range(0, Nodes).Select(index => new Node { Id = $"node{index}" });
        foreach (var record in Enumerable.Range(0, Volumes).SelectMany(RecordsOf).Concat(nodes))
        {
            await store.CommitAsync(new StoreTransaction().Create(record), CancellationToken.None);
        }

        results.Add(
            "the inventory of one node, among 3,000 volumes",
            [.. Enumerable.Range(0, Queries).Select(_ => Query(store.View))],
            "ms"
        );
    }

    private static double Query(StoreView view)
    {
        var watch = Stopwatch.StartNew();
        if (InventoryEndpoints.EntriesOf(view, "node0").Count(entry => entry.NeededBy.Length == 1) != Volumes / Nodes)
        {
            throw new InvalidOperationException("the inventory lacks volumes");
        }

        return watch.Elapsed.TotalMilliseconds;
    }

    private static IStoreObject[] RecordsOf(int index)
    {
        var (name, node) = ($"db{index}", $"node{index % Nodes}");
        var task = new TaskSpec
        {
            Container = new()
            {
                Image = "postgres",
                Mounts =
                [
                    new()
                    {
                        Type = MountType.Volume,
                        Source = name,
                        Target = "/data",
                    },
                ],
            },
        };
        return
        [
            new Service
            {
                Id = name,
                Spec = new()
                {
                    Annotations = new() { Name = name },
                    Replicas = 1,
                    Task = task,
                },
            },
            new ServiceVolume
            {
                Id = name,
                Name = name,
                NodeId = node,
                Users = [new() { ServiceName = name, Slot = 1 }],
            },
            new SwarmTask
            {
                Id = name,
                ServiceId = name,
                NodeId = node,
                Slot = 1,
                Spec = task,
                DesiredState = TaskState.Running,
                Status = new() { State = TaskState.Running, Container = new() },
            },
        ];
    }
}
