using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/releases.snapshot.</summary>
internal static class GoldenReleases
{
    internal static IStoreObject[] All =>
        [
            new Node
            {
                Id = "node1",
                Description = new() { Release = Release.V1_5 },
            },
        ];
}
