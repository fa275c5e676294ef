using System.Collections.Immutable;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling;
using Swarm.Manager.Scheduling.Planning;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Scheduling;

/// <summary>Small clusters whose plans follow from docs/architecture/scheduler.md. Each node has 1024 MiB.</summary>
public sealed class PlannerTests
{
    private readonly LoopDriver _cluster = new(new FakeTimeProvider());

    public PlannerTests()
    {
        _cluster.Node("n1");
        _cluster.Node("n2");
    }

    [Fact]
    public void Replicas_count_before_the_tasks_of_other_services()
    {
        _cluster.Node("n3");
        Add(Running(Task("old", 1), "n1"), Running(Task("old", 2), "n1"), Running(Task("old", 3), "n2"));
        Add([.. Enumerable.Range(1, 4).Select(slot => Task("web", slot))]);

        Assert.Equal(["web.1 n3 Tasks", "web.2 n2 Tasks", "web.3 n1 Replicas", "web.4 n3 Tasks"], Decisions());
    }

    [Fact]
    public void Zones_count_before_nodes()
    {
        foreach (var (id, zone) in new[] { ("n1", "a"), ("n2", "a"), ("n3", "b") })
        {
            var labels = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal).Add("zone", zone);
            _cluster.Node(id, node => node with { Spec = node.Spec with { Annotations = new() { Labels = labels } } });
        }

        Add([.. Enumerable.Range(1, 4).Select(slot => Task("web", slot, placement: new() { SpreadOver = ["node.labels.zone"] }))]);

        Assert.Equal(["web.1 n1 Tie", "web.2 n3 Branch", "web.3 n2 Replicas", "web.4 n3 Branch"], Decisions());
    }

    [Fact]
    public void Tied_tasks_go_first_and_then_one_replica_of_each_service_by_size()
    {
        Add(Task("api", 1, 400), Task("api", 2, 400), Task("api", 3, 400), Task("big", 1, 700));
        Add(Task("pin", 1, 500, new() { Constraints = ["node.id==n1"] }));

        Assert.Equal(["pin.1 n1 OnlyNode", "big.1 n2 OnlyNode", "api.1 n1 OnlyNode", "api.2 waits", "api.3 waits"], Decisions());
    }

    [Fact]
    public void Replacement_returns_to_its_kept_place_before_others_get_room()
    {
        var db = Task("db", 1, 600);
        var place = new KeptPlace
        {
            NodeId = "n1",
            TaskId = "failed",
            Reservations = db.Spec.Reservations,
        };
        Add(Running(Task("other", 1, 800), "n2"), db with { KeptPlace = place }, Task("aaa", 1, 300), Task("aaa", 2, 300));

        Assert.Equal(["db.1 n1 KeptPlace", "aaa.1 n1 OnlyNode", "aaa.2 waits"], Decisions());
    }

    [Fact]
    public void Only_its_successor_may_count_on_the_port_of_a_task_that_stops_first()
    {
        _cluster.Node("n3", node => node with { Spec = node.Spec with { Availability = NodeAvailability.Drain } });
        var (first, second) = (WithPort(Task("front", 1)), WithPort(Task("front", 2)));
        var successor = second with { Id = "successor", SpecVersion = 1, DesiredState = TaskState.Ready, PredecessorId = second.Id };
        Add(Running(first, "n1"), Running(second, "n2"), successor, WithPort(Task("edge", 1)));

        Assert.Equal(["edge.1 waits", "front.2 n2 OnlyNode"], Decisions());
    }

    [Fact]
    public void Plan_leaves_its_snapshot_as_it_was()
    {
        Add(Task("api", 1, 600), Task("api", 2, 600), Task("api", 3, 600), Task("web", 1));
        var snapshot = Snapshot.Of(_cluster.View);

        var (once, again) = (Planner.Plan(snapshot, int.MaxValue), Planner.Plan(snapshot, int.MaxValue));

        Assert.Equal(once.Decisions.Select(Describe), again.Decisions.Select(Describe));
        Assert.All(snapshot.Nodes.All, node => Assert.Equal((0, 0), (node.Active, node.ReservedMemory)));
    }

    [Fact]
    public void Cached_ranks_are_dropped_if_a_node_is_removed_before_their_plan_is_committed()
    {
        Add([.. Enumerable.Range(1, 4).Select(slot => Task("web", slot))]);
        var loop = new SchedulingLoop();
        using var watch = _cluster.Store.Watch();
        loop.Reset(watch.Start, TimeSpan.Zero);
        var full = Decide();

        _cluster.Write(transaction => transaction.Delete(_cluster.View.Nodes.Find("n2")!));
        _cluster.Write(_ => full);
        _cluster.Write(_ => Decide());

        Assert.Equal(["n1", "n2", "n1", "n1"], _cluster.View.Tasks.OrderBy(task => task.Slot).Select(task => task.NodeId));

        StoreTransaction Decide()
        {
            while (watch.TryRead() is { } commit)
            {
                loop.Observe(commit);
            }

            var batch = new ChangeBatch(2);
            loop.Decide(_cluster.View, batch, _cluster.View.Now, TimeSpan.Zero);
            return batch.Transaction;
        }
    }

    private static SwarmTask Task(string service, int slot, long mebibytes = 0, Placement? placement = null) =>
        new()
        {
            Id = $"{service}.{slot}",
            ServiceId = service,
            ServiceName = service,
            Slot = (ulong)slot,
            DesiredState = TaskState.Running,
            Spec = ExplainedCluster.Reserving(mebibytes) with { Placement = placement ?? new() },
            Status = new() { State = TaskState.Pending },
        };

    private static SwarmTask Running(SwarmTask task, string nodeId) =>
        task with
        {
            NodeId = nodeId,
            Status = task.Status with { State = TaskState.Running, Container = new() },
        };

    private static SwarmTask WithPort(SwarmTask task) =>
        task with
        {
            Status = task.Status with { HostPorts = [new() { PublishedPort = 80 }] },
        };

    private static string Describe(Decision decision) =>
        $"{decision.Task.ServiceName}.{decision.Task.Slot} "
        + (decision is Decision.Assign { Assigned: var task } ? $"{task.NodeId} {task.PlacementReason!.Criterion}" : "waits");

    private void Add(params SwarmTask[] tasks) =>
        _cluster.Write(transaction => tasks.Aggregate(transaction, (all, task) => all.Create(task)));

    private IEnumerable<string> Decisions() => Planner.Plan(Snapshot.Of(_cluster.View), int.MaxValue).Decisions.Select(Describe);
}
