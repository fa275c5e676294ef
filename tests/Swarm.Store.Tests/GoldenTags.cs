using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/tags.snapshot.</summary>
internal static class GoldenTags
{
    internal static IStoreObject[] All =>
        [
            new RegistryTag
            {
                Id = "(tags):app:latest",
                Repository = "(tags)",
                Name = "app:latest",
                Digest = "sha256:1",
                NodeId = "node1",
                RivalId = "node2",
                Platform = new() { Os = "linux", Architecture = "amd64" },
            },
        ];
}
