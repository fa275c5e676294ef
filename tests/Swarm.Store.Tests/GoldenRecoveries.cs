using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/recoveries.snapshot.</summary>
internal static class GoldenRecoveries
{
    internal static readonly IStoreObject[] All =
    [
        new Cluster
        {
            Id = "cluster1",
            Survivors = [new() { NodeId = "node1", Recoveries = 7 }],
            Spec = new()
            {
                HeartbeatRemainder = 23,
                NodeCertExpiryRemainder = 7,
                IsLogDriverValid = true,
            },
        },
        new ServiceVolume { Id = "volume1", ArrivalNodeId = "node1" },
    ];
}
