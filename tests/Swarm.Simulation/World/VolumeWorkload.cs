using Swarm.Manager.Control.Requests;
using Swarm.Manager.Migrations;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Simulation.World;

/// <summary>Deploys, changes and moves three services with data, and fills disks.</summary>
internal sealed class VolumeWorkload(SimulatedCluster world, Action<string, Action> act)
{
    private static readonly (string Name, int MaxReplicas, string[] Volumes)[] Kinds =
    [
        ("db", 1, ["data", "wal"]),
        ("report", 1, ["data"]),
        ("ring", 3, ["ring-{{.Task.Slot}}"]),
    ];

    internal static ServiceSpec Spec(string name, int replicas, params string[] volumes) =>
        new()
        {
            Annotations = new Annotations { Name = name },
            Replicas = (ulong)replicas,
            Task = new TaskSpec
            {
                Container = new ContainerSpec
                {
                    Image = "image:1",
                    Mounts =
                    [
                        .. volumes.Select(
                            (source, i) =>
                                new Mount
                                {
                                    Type = MountType.Volume,
                                    Source = source,
                                    Target = $"/{i}",
                                }
                        ),
                    ],
                },
                Restart = new RestartPolicy { Delay = TimeSpan.FromMilliseconds(100) },
            },
        };

    /// <summary>Creates the service, or updates the one with its name.</summary>
    internal static void Deploy(SimulatedCluster world, ServiceSpec spec) =>
        world.Write(
            world.Store.View.Services.FindByName(spec.Annotations.Name) is { } old
                ? new StoreTransaction().Update(Revisions.Change(OlderServices.Adopted(old), spec, author: "", world.Store.View.Now))
                : new StoreTransaction().Create(new Service { Id = Ids.New(world.Random), Spec = spec })
        );

    internal void Step(Machine machine)
    {
        var random = world.Random;
        switch (random.Next(8))
        {
            case < 3:
                var (name, most, volumes) = Kinds[random.Next(Kinds.Length)];
                var spec = Spec(name, random.Next(6) == 0 ? 0 : random.Next(1, most + 1), volumes);
                var placement = new Placement { Constraints = random.Next(2) == 0 ? [] : [$"node.id!={machine.Id}"] };
                var update = new UpdateConfig { Order = (UpdateOrder)random.Next(2), FailureAction = (FailureAction)random.Next(3) };
                act($"deploy {name} x{spec.Replicas} {string.Concat(placement.Constraints)}", () =>
                    Deploy(world, spec with { Update = update, Task = spec.Task with { Placement = placement } })
                );
                break;
            case < 6 when world.Store.View.Volumes.Count > 0:
                var volume = world.Store.View.Volumes.ElementAt(random.Next(world.Store.View.Volumes.Count));
                act($"move {volume.Name} from {volume.NodeId} to {machine.Id}", () =>
                {
                    var request = world.Volumes.MoveAsync(volume.Name, machine.Id, CancellationToken.None);
                    Assert.True(
                        request.IsCompletedSuccessfully || request.Exception?.InnerException is ControlException,
                        $"{request.Exception}"
                    );
                    world.OnCommit();
                });
                break;
            case 6:
                act($"full disk on {machine.Id}", () => machine.Volumes.IsFull = true);
                break;
            default:
                act($"late calls reach {machine.Id}", machine.Volumes.DeliverLateCalls);
                break;
        }
    }
}
