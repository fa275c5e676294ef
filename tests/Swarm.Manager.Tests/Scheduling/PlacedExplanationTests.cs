using Swarm.Model;
using static Swarm.Manager.Tests.Scheduling.ExplainedCluster;

namespace Swarm.Manager.Tests.Scheduling;

/// <summary>Why a task is on its node.</summary>
public sealed class PlacedExplanationTests
{
    private readonly ExplainedCluster _cluster = new();

    [Fact]
    public void First_replica_wins_a_tie_and_the_second_avoids_it()
    {
        _cluster.Create(2, new TaskSpec());

        Expect("web.1 is on a: b was as good, and the id of a came first", "web.2 is on b: a had 1 replica of this service, and b had 0");
    }

    [Theory]
    [InlineData(0, "a had 1 task of all services, and b had 0")]
    [InlineData(512, "a had 5 tenths of its memory reserved, and b had 0")]
    public void Other_services_decide_by_their_load_or_their_number(long mebibytes, string expected)
    {
        _cluster.Create(1, Reserving(mebibytes), "other");
        _cluster.Create(1, Reserving(mebibytes));

        Expect($"web.1 is on b: {expected}");
    }

    [Fact]
    public void Preference_is_named()
    {
        _cluster.Label("a", "zone", "east");
        _cluster.Create(2, new TaskSpec { Placement = new() { SpreadOver = ["node.labels.zone"] } });

        Assert.Equal(
            "web.2 is on b: by node.labels.zone, the group of a had 1 replica of this service, and that of b had 0",
            _cluster.Sentences[1]
        );
    }

    [Fact]
    public void Chaos_run_has_drawn_the_order()
    {
        _cluster.Label("a", "swarm.chaos.rank.web", "2");
        _cluster.Label("b", "swarm.chaos.rank.web", "1");
        _cluster.Create(1, new TaskSpec { Placement = new() { SpreadOver = ["node.labels.swarm.chaos.rank.web"] } });

        Expect("web.1 is on b: a chaos run had drawn position 2 for a, and 1 for b");
    }

    [Fact]
    public void Rival_had_a_bad_disk()
    {
        var full = new Condition { Topic = Condition.StorageTopic };
        _cluster.Loops.Node("a", node => node with { Status = node.Status with { Conditions = [full] } });
        _cluster.Create(1, new TaskSpec());

        Expect("web.1 is on b: a had a bad disk");
    }

    [Fact]
    public void Only_node_says_what_the_others_were()
    {
        _cluster.Set("a", NodeAvailability.Pause);
        _cluster.Create(1, new TaskSpec());

        Expect("web.1 is on b: no other node could take it (not available)");
    }

    [Fact]
    public void Task_goes_to_its_data()
    {
        _cluster.Loops.Node("b", node => node with { BindData = ["web.0:/srv/uploads"] });
        _cluster.Create(1, Mounting(new TaskSpec(), MountType.Bind, "/srv/uploads"));

        Expect("web.1 is on b: its data was there");
    }

    [Fact]
    public void Replacement_returns_to_its_room_and_waits_for_the_delay()
    {
        _cluster.Create(1, Reserving(100) with { Restart = new() { Delay = TimeSpan.FromMinutes(1) } });
        _cluster.Loops.Report(_cluster.FirstTask, TaskState.Failed);
        _cluster.CatchUp();

        Expect("web.1 is on a: its slot had kept its room there. It waits for its restart delay");
    }

    [Fact]
    public void Replacement_returns_to_its_files()
    {
        _cluster.Create(2, Mounting(new TaskSpec(), MountType.Volume, "cache"));
        var first = _cluster.FirstTask;
        _cluster.Loops.Report(first with { Status = first.Status with { Container = new() } }, TaskState.Failed);
        _cluster.CatchUp();

        Assert.StartsWith("web.1 is on a: the slot's last task had run there, and may have left files", _cluster.Sentences[0]);
    }

    [Fact]
    public void Global_service_names_its_tasks_by_their_nodes()
    {
        _cluster.Create(new ServiceSpec { Mode = ServiceMode.Global });

        Expect("web.a is on a: it was created for that node", "web.b is on b: it was created for that node");
    }

    [Fact]
    public void Completed_task_of_a_job_was_on_its_node()
    {
        _cluster.Set("b", NodeAvailability.Drain);
        _cluster.Create(new ServiceSpec { Mode = ServiceMode.GlobalJob });
        _cluster.Loops.Report(_cluster.Loops.View.Tasks.Single(), TaskState.Complete);
        _cluster.CatchUp();

        Expect("web.a was on a: it was created for that node");
    }

    [Fact]
    public void Task_of_an_earlier_release_has_no_reason()
    {
        _cluster.Create(1, new TaskSpec());
        _cluster.Loops.Write(transaction => transaction.Update(_cluster.FirstTask with { PlacementReason = null }));

        Expect("web.1 is on a: a manager of release 1.4 or earlier placed it, and recorded no reason");
    }

    [Fact]
    public void Removed_rival_has_no_name()
    {
        _cluster.Create(1, new TaskSpec());
        _cluster.Loops.Write(transaction => transaction.Delete(_cluster.Loops.View.Nodes.Find("b")!));

        Expect("web.1 is on a: the next best node was as good, and the id of a came first");
    }

    [Fact]
    public void Host_name_cannot_drive_the_terminal()
    {
        _cluster.Describe("b", description => description with { Hostname = "b\e[2J" });
        _cluster.Create(1, new TaskSpec());

        Expect("web.1 is on a: b [2J was as good, and the id of a came first");
    }

    [Fact]
    public void Service_without_replicas_says_so()
    {
        _cluster.Create(0, new TaskSpec());

        Expect("Service web has no tasks: it has 0 replicas");
    }

    [Fact]
    public void Global_service_without_a_node_says_so()
    {
        var task = new TaskSpec { Placement = new() { Constraints = ["node.hostname==c"] } };
        _cluster.Create(new ServiceSpec { Mode = ServiceMode.Global, Task = task });

        Expect("Service web has no tasks: each node is drained, or does not meet its constraints or its platform");
    }

    private void Expect(params string[] sentences) => Assert.Equal(string.Join('\n', sentences), string.Join('\n', _cluster.Sentences));
}
