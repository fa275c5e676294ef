using Swarm.Model;
using Swarm.Simulation.Checks;

namespace Swarm.Simulation.World;

/// <summary>Lets a user's command meet a fault. Each fault ends, and <see cref="RevisionLaw"/> judges the result.</summary>
internal sealed class PairWorkload(SimulatedCluster world)
{
    private const string Name = "app";

    private readonly Operator _user = new(world);
    private readonly Random _random = world.Random;
    private int _version;

    internal List<string> Log { get; } = [];

    internal RevisionLaw Law { get; } = new(world, Name);

    internal void Deploy()
    {
        world.IsFaulty = false;
        world.Run(TimeSpan.FromSeconds(1));
        var spec = new ServiceSpec
        {
            Annotations = new() { Name = Name },
            Mode = Pick(ServiceMode.Global, ServiceMode.Replicated, ServiceMode.Replicated),
            Replicas = Pick<ulong>(1, 1, 2, 4),
            Update = new()
            {
                Parallelism = Pick<ulong>(0, 1, 1, 2),
                Order = Pick(Enum.GetValues<UpdateOrder>()),
                FailureAction = Pick(Enum.GetValues<FailureAction>()),
            },
        };
        Note($"create {spec.Mode} x{spec.Replicas} {spec.Update}");
        _user.Create(Operator.WithImage(Operator.WithLabel(spec, "swarm.update.timeout", "90s"), GoodImage()));
    }

    /// <summary>The command comes before the fault, or while it lasts.</summary>
    internal void Step()
    {
        var isCommandFirst = _random.Next(2) == 0;
        if (isCommandFirst)
        {
            Command();
            Wait(0, 12);
        }

        var end = BeginFault(Pick([.. world.Machines]));
        if (!isCommandFirst)
        {
            Wait(0, 12);
            Command();
        }

        Wait(1, 30);
        Note("the fault ends");
        end();
        Wait(5, 6);
    }

    /// <summary>Whatever has happened, a sound version without a fault must reach all slots.</summary>
    internal void Repair()
    {
        Release(GoodImage());
        Law.MustSucceed = true;
    }

    private void Command()
    {
        switch (_random.Next(7))
        {
            case 0:
                Release($"{Pick(SimulatedImages.Missing, SimulatedImages.Broken, SimulatedImages.Unhealthy)}:{++_version}");
                break;
            case 1:
                Release(GoodImage(), "node.id==typo");
                break;
            case 2:
                var replicas = _user.Service(Name).Spec.Replicas % 4 + 1;
                Note($"scale to {replicas}");
                _user.Update(Name, spec => spec with { Replicas = replicas });
                break;
            case 3 when _user.Service(Name).PreviousSpec is not null:
                Note("roll back");
                _user.RollBack(Name);
                Law.OnRollback();
                break;
            default:
                Release(GoodImage());
                break;
        }
    }

    private void Release(string image, params string[] constraints)
    {
        Note($"update to {image} {string.Join(' ', constraints)}");
        _user.Update(Name, spec => Operator.WithConstraint(Operator.WithImage(spec, image), constraints));
        Law.OnRelease();
    }

    /// <summary>Returns the action that ends the fault.</summary>
    private Action BeginFault(Machine machine)
    {
        switch (_random.Next(7))
        {
            case 0:
                Note("the database is away");
                world.Machines.ForEach(one => one.Executor.CannotStart = _ => true);
                world.Machines.ForEach(Crash);
                return () => world.Machines.ForEach(one => one.Executor.CannotStart = _ => false);
            case 1:
                Note("the registry is away");
                world.Machines.ForEach(one => one.Executor.CannotPull = _ => true);
                return () => world.Machines.ForEach(one => one.Executor.CannotPull = _ => false);
            case 2:
                Note($"drain {machine.Id}");
                _user.Set(machine, NodeAvailability.Drain);
                return () => _user.Set(machine, NodeAvailability.Active);
            case 3:
                Note($"{machine.Id} flaps");
                world.Call(machine.Link.Cut);
                return () => Flap(machine);
            case 4:
                Note($"the leader is cut off, and the tasks on {machine.Id} crash");
                world.CommitLag = TimeSpan.FromSeconds(45);
                Crash(machine);
                return Depose;
            default:
                var outage = Pick(Enum.GetValues<Outage>());
                machine.Link.ReportLag = TimeSpan.FromSeconds(Pick(0, 3));
                Note($"{outage} of {machine.Id}, which will report after {machine.Link.ReportLag}");
                world.Call(() => machine.Suffer(outage));
                return () => world.Call(machine.Heal);
        }
    }

    private void Flap(Machine machine)
    {
        for (var round = 0; round < 3; round++)
        {
            world.Call(machine.Link.Cut);
            Wait(4, 9);
            world.Call(machine.Heal);
            Wait(1, 4);
        }
    }

    private void Depose()
    {
        var lag = world.CommitLag;
        world.CommitLag = TimeSpan.Zero;
        world.Lead((world.Leader + 1) % 3);
        Law.Watch(lag);
    }

    private void Crash(Machine machine) => world.Call(() => machine.Executor.Running.ToList().ForEach(id => machine.Executor.Kill(id, 1)));

    private void Wait(int least, int most) => Law.Watch(TimeSpan.FromMilliseconds(_random.Next(least * 1000, most * 1000)));

    private string GoodImage() => $"{Pick("image", SimulatedImages.Slow)}:{++_version}";

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private void Note(string what) => Log.Add($"{world.Time.Elapsed} {what}");
}
