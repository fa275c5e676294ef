using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/leases.snapshot.</summary>
internal static class GoldenLeases
{
    private static readonly VolumeLoss Loss = new()
    {
        NodeId = "node2",
        CopyId = "copy1",
        From = GoldenRecords.Time,
        Until = GoldenRecords.Time.AddSeconds(14),
    };

    internal static readonly IStoreObject[] All =
    [
        new ServiceVolume
        {
            Id = "volume1",
            Lease = new()
            {
                NodeId = "node1",
                Silence = TimeSpan.FromSeconds(10),
                TaskIds = ["task1"],
                Recoveries = 3,
                ExpiredAt = GoldenRecords.Time,
            },
            Move = new() { Loss = Loss },
            Loss = Loss,
        },
    ];
}
