using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/kinds.snapshot.</summary>
internal static class GoldenKinds
{
    private static readonly Annotations Database = new()
    {
        Name = "shop_db",
        Labels = new Annotations().Labels.Add("swarm.stack.kinds", "../data:/data:data:shop_dir_data"),
    };

    internal static IStoreObject[] All =>
        [
            new Cluster
            {
                Id = "cluster1",
                RemovedServices =
                [
                    new()
                    {
                        Annotations = Database,
                        Mounts =
                        [
                            new()
                            {
                                Type = MountType.Volume,
                                Source = "shop_dir_data",
                                Target = "/data",
                            },
                        ],
                    },
                ],
            },
            new Node
            {
                Id = "node1",
                Description = new() { KnowsKinds = true, RunsCommands = true },
                KeptVolumes =
                [
                    new()
                    {
                        ServiceId = "service1",
                        Slot = 2,
                        Beside = "named",
                        Mounts = "one:/a\ntwo:/b",
                    },
                ],
            },
            new SwarmTask
            {
                Id = "task1",
                InheritedVolumes = "one:/a",
                NeedsItsFiles = true,
                Run = new()
                {
                    ServiceId = "service1",
                    Annotations = Database,
                    ConsoleSize = [24, 80],
                },
                Status = new() { Container = new() { AnonymousMounts = "one:/a\ntwo:/b" } },
            },
        ];
}
