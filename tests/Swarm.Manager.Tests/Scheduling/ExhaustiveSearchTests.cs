using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Scheduling;
using Swarm.Model;

namespace Swarm.Manager.Tests.Scheduling;

/// <summary>Compares the scheduler with a search of all layouts, on small clusters that are at least 70 % reserved.</summary>
public sealed class ExhaustiveSearchTests(ITestOutputHelper output)
{
    private const int Clusters = 3000;

    [Fact]
    public void A_task_seldom_waits_although_all_would_fit()
    {
        var random = new Random(1);
        var problems = Enumerable
            .InfiniteSequence(0, 1)
            .Select(_ => Problem.Draw(random))
            .Where(problem => problem.IsTight && problem.Fits());
        var outcomes = problems.Take(Clusters).Select(Schedule).ToList();

        var waiting = outcomes.Count(tasks => tasks.Exists(Waits));
        var stopped = outcomes.Count(tasks => tasks.GroupBy(task => task.ServiceId).Any(service => service.All(Waits)));
        var tied = outcomes.Count(tasks => tasks.Exists(task => Waits(task) && !task.Spec.Placement.Constraints.IsEmpty));
        output.WriteLine($"of {Clusters}: a task waits in {waiting}, a whole service in {stopped}, and a task with one node in {tied}");
        Assert.Equal(0, tied);
        Assert.InRange(stopped, 0, Clusters / 500);
        Assert.InRange(waiting, 0, Clusters / 9);

        static bool Waits(SwarmTask task) => task.NodeId.Length == 0;
    }

    private static List<SwarmTask> Schedule(Problem problem)
    {
        var cluster = new LoopDriver(new FakeTimeProvider(), new SchedulingLoop());
        foreach (var (index, size) in problem.Nodes.Index())
        {
            cluster.Node($"n{index}", node => node with { Description = new() { Resources = new() { MemoryBytes = size } } });
        }

        var tasks = problem.Tasks.Select(
            (task, index) =>
                new SwarmTask
                {
                    Id = $"t{index}",
                    ServiceId = $"s{task.Service}",
                    Slot = (ulong)index + 1,
                    DesiredState = TaskState.Running,
                    Status = new() { State = TaskState.Pending },
                    Spec = new()
                    {
                        Reservations = new() { MemoryBytes = task.Size },
                        Placement = new() { Constraints = task.OnlyNode is { } node ? [$"node.id==n{node}"] : [] },
                    },
                }
        );
        cluster.Write(transaction => tasks.Aggregate(transaction, (all, task) => all.Create(task)));
        cluster.Settle();
        return [.. cluster.View.Tasks];
    }

    private sealed record Demand(int Service, int Size, int? OnlyNode);

    private sealed record Problem(int[] Nodes, Demand[] Tasks)
    {
        internal bool IsTight => (double)Tasks.Sum(task => task.Size) / Nodes.Sum() is >= 0.7 and <= 1;

        internal static Problem Draw(Random random)
        {
            var nodes = random.GetItems([100, 100, 200], random.Next(2, 5));
            var tasks =
                from service in Enumerable.Range(0, random.Next(2, 6))
                let demand = new Demand(service, random.Next(10, 71), random.Next(4) == 0 ? random.Next(nodes.Length) : null)
                from replica in Enumerable.Range(0, demand.OnlyNode is null ? random.Next(1, 4) : 1)
                select demand;
            return new(nodes, [.. tasks]);
        }

        internal bool Fits() => Fit([.. Tasks.OrderBy(task => (task.OnlyNode is null, -task.Size))], [.. Nodes]);

        private static bool Fit(ReadOnlySpan<Demand> tasks, int[] free)
        {
            for (var node = 0; node < free.Length && tasks is [var task, .. var rest]; node++)
            {
                free[node] -= task.Size;
                if (free[node] >= 0 && (task.OnlyNode ?? node) == node && Fit(rest, free))
                {
                    return true;
                }

                free[node] += task.Size;
            }

            return tasks.IsEmpty;
        }
    }
}
