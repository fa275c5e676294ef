using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/places.snapshot.</summary>
internal static class GoldenPlaces
{
    internal static readonly IStoreObject[] All =
    [
        new SwarmTask
        {
            Id = "task1",
            IsRelocating = true,
            MakesRoom = true,
        },
        new SwarmTask
        {
            Id = "task2",
            KeptPlace = new()
            {
                NodeId = "node1",
                TaskId = "task0",
                Reservations = new() { MemoryBytes = 1 << 30 },
                HostPorts = [new() { PublishedPort = 80 }],
                Generic = [new() { Kind = "gpu", NamedValue = "first" }],
            },
        },
    ];
}
