using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

/// <summary>A manager's node and three workers with one service, whose tasks need eight seconds to start. All laws apply.</summary>
public abstract class MishapTest
{
    private protected const string Name = "web";
    private protected const string Next = SimulatedImages.Slow + ":2";
    private protected const string Third = SimulatedImages.Slow + ":3";

    /// <param name="receivers">With them, the leader also reports conditions and sends alerts.</param>
    private protected MishapTest(ScriptedReceivers? receivers = null)
    {
        World = new(seed: 1, machines: 4, Scenario.Mishaps, receivers is null ? null : receivers.Outside) { IsFaulty = false };
        User = new Operator(World);
        Run(1);
    }

    private protected static ServiceSpec Web { get; } =
        Operator.WithConstraint(
            Operator.WithImage(
                new()
                {
                    Annotations = new() { Name = Name },
                    Replicas = 6,
                },
                SimulatedImages.Slow
            ),
            "node.id!=node0"
        );

    private protected static UpdateConfig OneByOne { get; } = new() { Parallelism = 1 };

    private protected static UpdateConfig RollsBack { get; } = OneByOne with { FailureAction = FailureAction.Rollback };

    private protected SimulatedCluster World { get; }

    private protected Operator User { get; }

    private protected List<Machine> Workers => World.Machines[1..];

    private protected Service Service => User.Service(Name);

    private protected UpdateStatus Status => Service.UpdateStatus!;

    private protected IEnumerable<SwarmTask> Tasks => World.Store.View.Tasks;

    private protected List<SwarmTask> Serving => [.. World.Machines.SelectMany(machine => machine.Executor.Serving)];

    private protected int Starts => World.Machines.Sum(machine => machine.Executor.Starts);

    /// <summary>The first machine with a task that serves.</summary>
    private protected Machine Home => World.Machines.First(machine => machine.Executor.Serving.Any());

    /// <summary>The tasks that served after <see cref="Deploy"/>.</summary>
    private protected List<string> Originals { get; private set; } = [];

    /// <summary>The fewest tasks that have served at any moment since <see cref="Deploy"/>.</summary>
    private protected int FewestServing { get; private set; }

    private protected void Deploy(ServiceSpec spec)
    {
        User.Create(spec);
        Run(30);
        Originals = Serving.ConvertAll(task => task.Id);
        FewestServing = Originals.Count;
        Assert.NotEmpty(Originals);
    }

    private protected void Update(Func<ServiceSpec, ServiceSpec> change) => User.Update(Name, change);

    private protected void UpdateTo(string image) => Update(spec => Operator.WithImage(spec, image));

    private protected void RollBack() => User.RollBack(Name);

    private protected void Run(double seconds) => World.Run(TimeSpan.FromSeconds(seconds), () =>
        {
            FewestServing = Math.Min(FewestServing, Serving.Count);
            return false;
        });

    private protected void Begin(Outage outage, params List<Machine> machines) =>
        World.Call(() => machines.ForEach(machine => machine.Suffer(outage)));

    private protected void Heal(params List<Machine> machines) => World.Call(() => machines.ForEach(machine => machine.Heal()));

    /// <summary>Lets an outage last for a time, and the cluster settle afterwards.</summary>
    private protected void Interrupt(Outage outage, int seconds, params List<Machine> machines)
    {
        Begin(outage, machines);
        Run(seconds);
        Heal(machines);
        Run(30);
    }

    private protected void Crash(SwarmTask task) => World.Call(() => World.Machines.ForEach(machine => machine.Executor.Kill(task.Id, 1)));

    private protected void BreakStarts(params string[] images) =>
        World.Machines.ForEach(machine => machine.Executor.CannotStart = images.Contains);

    private protected void BreakPulls(params string[] images) =>
        World.Machines.ForEach(machine => machine.Executor.CannotPull = images.Contains);

    private protected void Scale(ulong replicas) => Update(spec => spec with { Replicas = replicas });

    private protected int CountOf(string image) => Serving.Count(task => task.Spec.Container.Image == image);

    private protected void AssertUntouched() => Assert.Equal(Originals, Serving.Select(task => task.Id));

    private protected void AssertServing(int count, string image) =>
        Assert.Equal(Enumerable.Repeat(image, count), Serving.Select(task => task.Spec.Container.Image));

    private protected IEnumerable<string> ReasonsOfOriginals() =>
        Tasks
            .Where(task => Originals.Contains(task.Id) && task.DesiredState == TaskState.Shutdown)
            .Select(task => task.Status.Error)
            .Distinct();
}
