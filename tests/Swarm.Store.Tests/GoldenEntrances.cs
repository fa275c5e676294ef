using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/entrances.snapshot.</summary>
internal static class GoldenEntrances
{
    internal static IStoreObject[] All =>
        [
            new Cluster
            {
                Id = "cluster1",
                GuardedEntrances =
                [
                    new()
                    {
                        Label = "swarm.http.users",
                        Place = "shop.test",
                        Path = "/admin",
                    },
                    new() { Label = "swarm.ingress.allow", Place = "5432/tcp" },
                ],
            },
        ];
}
