using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/large-deployments.snapshot.</summary>
internal static class GoldenLargeDeployments
{
    internal static IStoreObject[] All =>
        [
            new Deployment
            {
                Id = "shop#7",
                Stack = "shop",
                Number = 7,
                Supersedes = 6,
                RollsBackOnFailure = true,
                IsLarge = true,
                Steps =
                [
                    new()
                    {
                        Name = "shop_web",
                        Staged = new() { Replicas = 2 },
                        IsBlocked = true,
                        IsExcused = true,
                        HasFollowed = true,
                    },
                ],
            },
        ];
}
