using Swarm.Model;
using Swarm.Simulation.Checks;
using Swarm.Store;

namespace Swarm.Simulation.World;

/// <summary>Fills a cluster that has zones with reservations, host ports and volumes, and then scales and breaks it in turns.</summary>
internal sealed class RoomWorkload(SimulatedCluster world)
{
    private const long OnePercent = (8L << 30) / 100;

    private static readonly string[] Scalable = ["web", "api", "front", "zoned"];

    private readonly Operator _user = new(world);
    private readonly Random _random = world.Random;

    internal List<string> Log { get; } = [];

    private Machine AnyMachine => world.Machines[_random.Next(world.Machines.Count)];

    /// <summary>Returns a service whose tasks each reserve that share of a machine's memory.</summary>
    internal static ServiceSpec Spec(string name, int replicas, int percent, params string[] volumes)
    {
        var spec = VolumeWorkload.Spec(name, replicas, volumes);
        return spec with { Task = spec.Task with { Reservations = percent == 0 ? null : new() { MemoryBytes = percent * OnePercent } } };
    }

    internal static ServiceSpec OverZones(ServiceSpec spec) =>
        spec with
        {
            Task = spec.Task with { Placement = spec.Task.Placement with { SpreadOver = ["node.labels.zone"] } },
        };

    internal static ServiceSpec WithHostPort(ServiceSpec spec) =>
        spec with
        {
            Endpoint = new()
            {
                Ports =
                [
                    new()
                    {
                        TargetPort = 80,
                        PublishedPort = 80,
                        PublishMode = PublishMode.Host,
                    },
                ],
            },
        };

    internal void Deploy()
    {
        world.IsFaulty = false;
        Wait(1);
        var cluster = world.Store.View.Cluster!;
        var history = cluster.Spec with { TaskHistoryRetentionLimit = _random.Next(2) * 5 };
        world.Call(() => world.Write(new StoreTransaction().Update(cluster with { Spec = history })));
        world.Machines.ForEach(machine => _user.Label(machine, "zone", $"zone{_random.Next(3)}"));
        ServiceSpec[] specs =
        [
            Spec("agent", 1, _random.Next(5, 15)) with
            {
                Mode = ServiceMode.Global,
            },
            Spec("db", 1, _random.Next(30, 61), "data"),
            Spec("ring", 2, _random.Next(10, 25), "ring-{{.Task.Slot}}"),
            Operator.WithConstraint(Spec("tied", 1, _random.Next(10, 30)), $"node.id=={AnyMachine.Id}"),
            Spec("worker", 1, _random.Next(10, 25)),
            WithHostPort(Spec("gate", 1, 0)),
            WithHostPort(Spec("front", _random.Next(1, 5), _random.Next(10))),
            OverZones(Spec("zoned", _random.Next(2, 7), _random.Next(2) * 5)),
            OverZones(Spec("web", _random.Next(2, 8), _random.Next(15, 30))),
            Spec("api", _random.Next(1, 5), _random.Next(10, 30)),
        ];
        _random.Shuffle(specs.AsSpan(_random.Next(specs.Length)));
        foreach (var spec in specs)
        {
            var placement = spec.Task.Placement with { MaxReplicasPerNode = spec.Annotations.Name == "api" ? (ulong)_random.Next(3) : 0 };
            var restart = new RestartPolicy { Delay = TimeSpan.FromSeconds(_random.Next(2) * 3) };
            _user.Create(spec with { Task = spec.Task with { Placement = placement, Restart = restart } });
            Wait(_random.Next(2));
        }

        Wait(8);
    }

    /// <summary>Runs before the faults, because a node on which tasks have failed is avoided for some minutes.</summary>
    internal void Scale()
    {
        var (name, replicas) = (Scalable[_random.Next(Scalable.Length)], (ulong)_random.Next(1, 9));
        var before = world.Store.View;
        Note($"scale {name} to {replicas}");
        _user.Update(name, spec => spec with { Replicas = replicas });
        Wait(6);
        RoomLaws.RequireEvenZones(before, world.Store.View, _user.Service(name));
    }

    internal void Break()
    {
        var before = RoomLaws.ServingSlots(world);
        Action[] faults = [Crash, Elect, Silence, ShutDown, CutAllPower, () => Release(percent: null)];
        foreach (var fault in _random.GetItems(faults, _random.Next(1, 4)))
        {
            fault();
            Pause();
        }

        var machines = world.Machines.ToArray();
        _random.Shuffle(machines);
        foreach (var machine in machines.Where(machine => !machine.IsHealthy(TimeSpan.Zero)))
        {
            Note($"{machine.Id} returns");
            world.Call(machine.Heal);
            Pause();
        }

        Wait(10);
        RoomLaws.AwaitReturn(world, before);
    }

    /// <summary>Changes reservations amid crashes. Tasks may then stay without room, but no node may be overcommitted.</summary>
    internal void Resize()
    {
        for (var round = 0; round < 3; round++)
        {
            Release(_random.Next(5, 50));
            Wait(_random.NextDouble());
            Crash();
            Wait(3);
        }
    }

    private void Release(int? percent)
    {
        var name = _random.GetItems([.. Scalable, "db", "agent"], 1)[0];
        var update = new UpdateConfig { Parallelism = (ulong)_random.Next(3), FailureAction = FailureAction.Continue };
        Note($"update {name} with parallelism {update.Parallelism} and a share of {percent}");
        _user.Update(name, spec =>
        {
            var reservations = percent is { } share ? new() { MemoryBytes = share * OnePercent } : spec.Task.Reservations;
            return spec with
            {
                Update = update,
                Task = spec.Task with { ForceUpdate = spec.Task.ForceUpdate + 1, Reservations = reservations },
            };
        });
    }

    private void Crash()
    {
        var machine = AnyMachine;
        foreach (var task in machine.Executor.Serving.Where(_ => _random.Next(2) == 0).ToList())
        {
            Note($"{task.Name} crashes");
            world.Call(() => machine.Executor.Kill(task.Id, 1));
        }
    }

    private void Elect()
    {
        Note("an election");
        world.Lead(_random.Next(3));
    }

    private void Silence()
    {
        var (machine, outage) = (AnyMachine, (Outage)_random.Next(4));
        Note($"{outage} on {machine.Id}");
        world.Call(() => machine.Suffer(outage));
    }

    private void ShutDown()
    {
        var machine = AnyMachine;
        Note($"{machine.Id} shuts down");
        machine.ShutDown();
    }

    private void CutAllPower()
    {
        Note("all nodes lose power");
        world.Call(() => world.Machines.ForEach(machine => machine.Suffer(Outage.Power)));
        Elect();
    }

    /// <summary>The next event falls between two commits, before the node is down, before its tasks are replaced, or after that.</summary>
    private void Pause() => Wait(_random.NextDouble() * _random.GetItems([0.03, 3, 10, 80], 1)[0]);

    private void Wait(double seconds) => world.Run(TimeSpan.FromSeconds(seconds));

    private void Note(string what) => Log.Add($"{world.Time.Elapsed} {what}");
}
