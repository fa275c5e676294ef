using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/mounts.snapshot.</summary>
internal static class GoldenMounts
{
    internal static IStoreObject[] All =>
        [
            new Cluster { Id = "cluster1", RemovedServices = [new() { Repository = "rabbitmq", DataName = "shop_mq" }] },
            new Node
            {
                Id = "node1",
                ServerData = ["db.0:/mnt/db", "db.0:dumps"],
                ServerWrites = ["db.0:/mnt/db"],
            },
            new Service
            {
                Id = "service1",
                DataName = "shop_mq",
                SplitSources = ["uploads"],
            },
            new ServiceVolume
            {
                Id = "db_0123456789ab~1",
                Anonymous = new() { Repository = "postgres" },
            },
            new SwarmTask
            {
                Id = "task1",
                IsSingle = true,
                DataHostname = "shop-mq",
                ExpectedStorage = "04",
                Status = new()
                {
                    Container = new() { Storage = "142", Hostname = "shop-mq" },
                },
            },
        ];
}
