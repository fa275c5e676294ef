using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/firewalls.snapshot.</summary>
internal static class GoldenFirewalls
{
    private static readonly PortConfig Port = new() { TargetPort = 80, PublishedPort = 8080 };

    internal static IStoreObject[] All =>
        [
            new Cluster
            {
                Id = "cluster1",
                Encryption = EncryptionPolicy.On,
                EncryptsAll = true,
            },
            new Node
            {
                Id = "node1",
                Description = new()
                {
                    TriesEncryption = true,
                    KnowsNone = true,
                    Firewall = new() { Kind = FirewallKind.Ufw, Chain = "ip filter INPUT" },
                },
            },
            new Service { Id = "service1", EarlierPorts = [Port] },
            new SwarmTask { Id = "task1", GuardedPorts = [Port with { PublishMode = PublishMode.Host }] },
        ];
}
