using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation;

/// <summary>
/// Makes the same changes beside few services and beside ten times as many. It counts the records that are read and the bytes that are
/// allocated by the requests, the agents and all of <see cref="Manager.ManagerLoops"/>, so a new loop is covered by being started there.
/// </summary>
public sealed class GrowthTests
{
    private const int Few = 15,
        Many = 10 * Few;

    private static readonly Dictionary<string, Func<string, ServiceSpec>> Kinds = new()
    {
        ["plain"] = Plain,
        ["stopped"] = name => Plain(name) with { Replicas = 0 },
        ["with volumes"] = WithVolume,
        ["waiting with volumes"] = name => Operator.WithConstraint(WithVolume(name), "node.labels.absent==true"),
        ["published"] = name => Plain(name) with { Endpoint = new() { Ports = [new() { TargetPort = 80 }] } },
        ["in a stack"] = name => Operator.WithLabel(Plain(name), StackName.Label, "shop"),
    };

    [Theory]
    [InlineData("plain", "plain")]
    [InlineData("plain", "with volumes")]
    [InlineData("plain", "waiting with volumes")]
    [InlineData("plain", "published")]
    [InlineData("in a stack", "in a stack")]
    [InlineData("with volumes", "stopped")]
    [InlineData("published", "stopped")]
    public void The_life_of_a_service_costs_the_same_beside_many_others(string own, string others) =>
        AssertFlat(others, (world, user, name) =>
            [
                ("create", () => user.Create(Operator.WithConstraint(Kinds[own](name), "node.id==node1"))),
                ("label", () => user.Update(name, spec => Operator.WithLabel(spec, "owner", "ops"))),
                ("update", () => user.Update(name, spec => spec with { Task = spec.Task with { ForceUpdate = 1 } })),
                ("crash", () => world.Call(() => world.Machines[1].Executor.Kill(world.Machines[1].Executor.Serving.Single().Id, 1))),
                ("rollback", () => user.RollBack(name)),
                ("scale", () => user.Update(name, spec => spec with { Replicas = 0 })),
                ("remove", () => user.Remove(name)),
            ]
        );

    [Fact]
    public void A_change_of_a_node_or_a_secret_costs_the_same_beside_many_services() =>
        AssertFlat("plain", (world, user, name) =>
            [
                ("drain", () => user.Set(world.Machines[1], NodeAvailability.Drain)),
                ("activate", () => user.Set(world.Machines[1], NodeAvailability.Active)),
                ("secret", () => user.WithSecret(Plain(name), name)),
            ]
        );

    private delegate (string Name, Action Make)[] Changes(SimulatedCluster world, Operator user, string name);

    /// <summary>A single pass over the other services would read one record for each.</summary>
    private static void AssertFlat(string others, Changes changes)
    {
        var grown = Measure(Few, others, changes)
            .Zip(Measure(Many, others, changes))
            .Where(pair => pair.Second.Reads - pair.First.Reads > (Many - Few) / 2 || pair.Second.Bytes > pair.First.Bytes * 1.5)
            .ToList();

        Assert.True(grown.Count == 0, $"beside {Few} and {Many} services:\n{string.Join('\n', grown)}");
    }

    private static List<Cost> Measure(int count, string others, Changes changes)
    {
        var world = new SimulatedCluster(seed: 1, machines: 2, Scenario.Mishaps, new ScriptedReceivers().Outside)
        {
            IsFaulty = false,
            ChecksLaws = false,
        };
        var user = new Operator(world);

        // With a receiver, the leader goes through all failures every two seconds, whatever has changed.
        if (others != "waiting with volumes")
        {
            user.AddReceiver("chat", "ntfy");
        }

        world.Run(TimeSpan.FromSeconds(1));
        for (var number = 0; number < count; number++)
        {
            user.Create(Kinds[others]($"other{number}"));
        }

        world.Run(TimeSpan.FromSeconds(30));

        // The cheapest round has neither built an index, nor met the work that is done once a minute.
        var rounds = Enumerable.Range(0, 3).SelectMany(round => changes(world, user, $"own{round}")).Select(CostOf);
        return
        [
            .. rounds.GroupBy(
                cost => cost.Change,
                (change, all) => new Cost(change, all.Min(cost => cost.Reads), all.Min(cost => cost.Bytes))
            ),
        ];

        Cost CostOf((string Name, Action Make) change)
        {
            var (reads, bytes) = (world.Store.View.Reads, GC.GetAllocatedBytesForCurrentThread());
            change.Make();
            world.Run(TimeSpan.FromSeconds(11));
            return new Cost(change.Name, world.Store.View.Reads - reads, GC.GetAllocatedBytesForCurrentThread() - bytes);
        }
    }

    private static ServiceSpec Plain(string name) =>
        Operator.WithConstraint(
            Operator.WithImage(
                new()
                {
                    Annotations = new() { Name = name },
                    Replicas = 1,
                },
                "app"
            ),
            "node.id==node0"
        );

    private static ServiceSpec WithVolume(string name)
    {
        var spec = Plain(name);
        var mount = new Mount
        {
            Type = MountType.Volume,
            Source = name,
            Target = "/data",
        };
        return spec with { Task = spec.Task with { Container = spec.Task.Container with { Mounts = [mount] } } };
    }

    private sealed record Cost(string Change, long Reads, long Bytes);
}
