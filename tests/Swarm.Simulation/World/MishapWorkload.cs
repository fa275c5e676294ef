using Swarm.Manager.Control.Requests;
using Swarm.Model;

namespace Swarm.Simulation.World;

/// <summary>
/// Simulates the bad days of a small team: faults that are short or stay, bad versions and typing errors. Unlike in
/// <see cref="Workload"/>, containers fail only because of their image or a fault, and nothing is healed at the end.
/// </summary>
internal sealed class MishapWorkload(SimulatedCluster world)
{
    private static readonly string[] Services = ["a", "b", "c"];
    private static readonly int[] FaultSeconds = [2, 4, 6, 10, 30, 60];

    private readonly Operator _user = new(world);
    private readonly Random _random = world.Random;
    private readonly List<Machine> _machines = [.. world.Machines];
    private int _version;

    internal List<string> Log { get; } = [];

    internal void Deploy()
    {
        world.IsFaulty = false;
        world.Run(TimeSpan.FromSeconds(1));
        foreach (var spec in Services.Select(NewService))
        {
            Do($"create {spec.Annotations.Name} {spec.Mode} x{spec.Replicas} {spec.Update} {spec.Task.Restart}", () => _user.Create(spec));
        }

        world.Run(TimeSpan.FromSeconds(20));
    }

    internal void Step()
    {
        var (machine, service) = (Pick(_machines), Pick(Services));
        switch (_random.Next(14))
        {
            case 0 or 1:
                Deploy(service, GoodImage());
                break;
            case 2 or 3:
                Deploy(service, Pick(SimulatedImages.Bad));
                break;
            case 4:
                Do($"mistyped constraint of {service}", () =>
                    _user.Update(service, spec => Operator.WithConstraint(spec, "node.id==typo"))
                );
                break;
            case 5:
                Do($"scale {service}", () => _user.Update(service, spec => spec with { Replicas = (ulong)_random.Next(1, 7) }));
                break;
            case 6:
                Do($"roll back {service}", () => _user.RollBack(service));
                break;
            case 7:
                world.Store.View.Secrets.ToList().ForEach(secret => Do($"remove {secret.Id}", () => _user.RemoveSecret(secret.Id)));
                break;
            case 8:
                Interrupt([machine]);
                break;
            case 9:
                Interrupt([.. _machines.Skip(_random.Next(2))]);
                break;
            case 10:
                Do($"drain {machine.Id}", () => _user.Set(machine, NodeAvailability.Drain));
                world.Run(TimeSpan.FromSeconds(Pick(FaultSeconds)));
                Do($"activate {machine.Id}", () => _user.Set(machine, NodeAvailability.Active));
                break;
            case 11 when _machines.Count > 2:
                GiveUp(machine);
                break;
            case 12:
                var job = NewService($"job{++_version}") with { Mode = ServiceMode.ReplicatedJob, TotalCompletions = 6, Update = null };
                Do($"create {job.Annotations.Name}", () => _user.Create(job));
                break;
            default:
                Do($"crashes on {machine.Id}, and an election", () =>
                    world.Call(() => machine.Executor.Running.ToList().ForEach(id => machine.Executor.Kill(id, 1)))
                );
                world.Lead(_random.Next(3));
                break;
        }
    }

    private void Deploy(string service, string image) =>
        Do($"update {service} to {image}:{++_version}", () =>
            _user.Update(service, spec =>
                _user.WithSecret(Operator.WithImage(Operator.WithConstraint(spec), $"{image}:{_version}"), $"key{_version}")
            )
        );

    private void Interrupt(List<Machine> machines)
    {
        var (outage, seconds) = (Pick(Enum.GetValues<Outage>()), Pick(FaultSeconds));
        Log.Add($"{world.Time.Elapsed} {outage} of {string.Join(' ', machines.Select(machine => machine.Id))} for {seconds} s");
        world.Call(() => machines.ForEach(machine => machine.Suffer(outage)));
        world.Run(TimeSpan.FromSeconds(seconds));
        world.Call(() => machines.ForEach(machine => machine.Heal()));
    }

    /// <summary>Begins a fault that stays.</summary>
    private void GiveUp(Machine machine)
    {
        _machines.Remove(machine);
        var availability = Pick(Enum.GetValues<NodeAvailability>());
        if (availability != NodeAvailability.Active)
        {
            Do($"{availability} {machine.Id} for good", () => _user.Set(machine, availability));
            return;
        }

        Do($"death of {machine.Id}", () => world.Call(() => machine.Suffer(Outage.Power)));
        if (_random.Next(3) == 0)
        {
            Do($"remove {machine.Id}", () => _user.RemoveNode(machine));
        }
    }

    private ServiceSpec NewService(string name)
    {
        var spec = new ServiceSpec
        {
            Annotations = new Annotations { Name = name },
            Mode = _random.Next(4) == 0 ? ServiceMode.Global : ServiceMode.Replicated,
            Replicas = (ulong)_random.Next(1, 7),
            Update = new UpdateConfig
            {
                Parallelism = (ulong)_random.Next(3),
                Order = Pick(Enum.GetValues<UpdateOrder>()),
                FailureAction = Pick(Enum.GetValues<FailureAction>()),
                MaxFailureRatio = Pick([0, 0.5]),
            },
            Task = new TaskSpec
            {
                Restart = Pick<RestartPolicy>([new(), new(), new() { MaxAttempts = 2 }, new() { Condition = RestartCondition.None }]),
            },
        };
        return _user.WithSecret(Operator.WithImage(Operator.WithLabel(spec, "swarm.update.timeout", "40s"), GoodImage()), $"key-{name}");
    }

    private string GoodImage() => Pick(["image", SimulatedImages.Slow]);

    private T Pick<T>(IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];

    private void Do(string what, Action act)
    {
        Log.Add($"{world.Time.Elapsed} {what}");
        try
        {
            act();
        }
        catch (ControlException refusal) when (!what.StartsWith("create", StringComparison.Ordinal))
        {
            Log.Add($"  refused: {refusal.Message}");
        }
    }
}
