using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/backups.snapshot.</summary>
internal static class GoldenBackups
{
    internal static IStoreObject[] All =>
        [
            new Cluster
            {
                Id = "cluster1",
                NodeDataBackups =
                [
                    new()
                    {
                        Name = "/srv/uploads",
                        NodeId = "node1",
                        At = GoldenRecords.Time,
                    },
                ],
            },
        ];
}
