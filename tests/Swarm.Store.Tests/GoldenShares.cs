using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/shares.snapshot.</summary>
internal static class GoldenShares
{
    internal static IStoreObject[] All =>
        [new Cluster { Id = "cluster1", AwaitedData = [new() { Name = "/mnt/uploads", IsShared = true }] }];
}
