using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/inventory.snapshot.</summary>
internal static class GoldenInventory
{
    private static readonly DateTimeOffset Time = GoldenRecords.Time;

    internal static IStoreObject[] All =>
        [
            new Cluster
            {
                Id = "cluster1",
                BackedUpAt = Time,
                RecoveredState = Time.AddSeconds(1),
                AwaitedData =
                [
                    new()
                    {
                        Service = "db",
                        Source = "/srv/{{.Task.Slot}}",
                        Slot = 2,
                        Name = "/srv/2",
                        Hostname = "w1",
                        NodeId = "node1",
                        EmptyNodeId = "node2",
                    },
                ],
            },
            new Node
            {
                Id = "node1",
                Description = new() { ReportsVolumes = true },
                Status = new() { WasAwaited = true },
                LocalVolumes = [new() { Name = "uploads", BackedUpAt = Time }],
                SharedBinds = ["web.0:/srv/uploads"],
            },
            new ServiceVolume
            {
                Id = "db~1",
                Standby = new() { ComparedAt = Time },
                Backup = new()
                {
                    At = Time,
                    DataId = "data1",
                    SetFile = "file1",
                },
            },
            new SwarmTask
            {
                Id = "task1",
                Recoveries = 3,
                Status = new() { Container = new() { AnonymousVolumes = "/a\n/b" } },
            },
        ];
}
