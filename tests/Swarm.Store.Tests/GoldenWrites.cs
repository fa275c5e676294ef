using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/writes.snapshot.</summary>
internal static class GoldenWrites
{
    internal static readonly IStoreObject[] All =
    [
        new Node
        {
            Id = "node1",
            Description = new() { ReportsWrites = true },
        },
        new SwarmTask
        {
            Id = "task1",
            Status = new() { Obstacle = TaskObstacle.FirstStart },
        },
        new ServiceVolume
        {
            Id = "shop_db_0123456789ab~1",
            Name = "shop_db_0123456789ab",
            NodeId = "node1",
            Anonymous = new()
            {
                ServiceId = "service1",
                Slot = 1,
                Target = "/var/lib/mysql",
                Stack = "shop",
            },
            Writes = VolumeWrites.Seen,
            Others =
            [
                new()
                {
                    NodeId = "node2",
                    HasDiverged = true,
                    IsLeftBehind = true,
                },
            ],
        },
    ];
}
