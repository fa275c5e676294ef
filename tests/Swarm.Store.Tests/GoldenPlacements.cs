using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/placements.snapshot.</summary>
internal static class GoldenPlacements
{
    internal static readonly IStoreObject[] All =
    [
        new SwarmTask
        {
            Id = "task1",
            PlacementReason = new()
            {
                Criterion = PlacementCriterion.Branch,
                Rival = 0xbeef,
                Value = 1,
                RivalValue = 2,
                Preference = 3,
                Refusals = NodeRefusals.Resources | NodeRefusals.MaxReplicas,
            },
        },
        new SwarmTask { Id = "task2", SlotHadNode = true },
    ];
}
