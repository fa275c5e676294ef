using Swarm.Manager.Scheduling.Explanations;
using Swarm.Model;
using static Swarm.Manager.Tests.Scheduling.ExplainedCluster;

namespace Swarm.Manager.Tests.Scheduling;

/// <summary>What the nodes lack for a waiting task, and what would help.</summary>
public sealed class WaitingExplanationTests
{
    private readonly ExplainedCluster _cluster = new();

    [Fact]
    public void Alike_tasks_and_nodes_share_their_lines()
    {
        _cluster.Create(6, Reserving(400));

        Assert.Equal("web.5 and web.6 wait: no suitable node (insufficient resources on 2 nodes)", _cluster.Waiting.Text);
        Expect(
            "a and b: too little memory (224MiB free, 400MiB needed)",
            "A task would fit on a if you run `swarm service update --reserve-memory 224MiB web`",
            "A task would fit on a if you free 176MiB of the memory that is reserved there",
            "A task would fit on a new node like a"
        );
    }

    [Fact]
    public void Many_tasks_and_nodes_are_counted_and_a_node_that_is_too_small_is_not_freed()
    {
        foreach (var name in "cdefg")
        {
            _cluster.AddNode($"{name}");
        }

        _cluster.Create(30, new TaskSpec { Reservations = new() { NanoCpus = 4_500_000_000 } });

        Assert.StartsWith("web.1 and 29 other tasks wait: ", _cluster.Waiting.Text);
        Expect(
            "a and 6 other nodes: too little CPU (4 free, 4.5 needed)",
            "A task would fit on a if you run `swarm service update --reserve-cpu 4 web`"
        );
    }

    [Fact]
    public void Rebalance_is_not_advised_if_replicas_that_need_the_same_node_are_in_the_way()
    {
        _cluster.Create(2, Reserving(600) with { Placement = new() { Constraints = ["node.id==a"] } });

        Assert.DoesNotContain("rebalance", _cluster.Waiting.Text);
    }

    [Fact]
    public void Generic_resources_are_counted()
    {
        _cluster.Describe("b", description => description with { Resources = Gpus(2) });
        _cluster.Create(1, new TaskSpec { Reservations = Gpus(3) });

        Expect(
            "a: too little gpu (0 free, 3 needed)",
            "b: too little gpu (2 free, 3 needed)",
            "A task would fit on b if you run `swarm service update --generic-resource-add gpu=2 web`"
        );

        static Resources Gpus(long count) => new() { Generic = [new GenericResource { Kind = "gpu", Value = count }] };
    }

    [Fact]
    public void Node_lists_all_its_lacks_and_advice_ends_them_all()
    {
        _cluster.Set("a", NodeAvailability.Drain);
        _cluster.Label("b", "disk", "hdd");
        _cluster.Create(1, new TaskSpec { Placement = new() { Constraints = ["node.labels.disk == ssd"] } });

        const string activate = "run `swarm node update --availability active a`";
        const string remove = "run `swarm service update --constraint-rm 'node.labels.disk == ssd' web`";
        Expect(
            "a: drained; node.labels.disk == ssd is not met (has no value)",
            "b: node.labels.disk == ssd is not met (has hdd)",
            $"A task would fit on b if you {remove}",
            $"A task would fit on a if you {activate}, and run `swarm node update --label-add disk=ssd a`",
            $"A task would fit on a if you {activate}, and {remove}"
        );
    }

    [Fact]
    public void Unavailable_nodes_say_how()
    {
        _cluster.Loops.Node("a", node => node with { Status = new() { State = NodeState.Down } });
        _cluster.Set("b", NodeAvailability.Pause);
        _cluster.Create(1, new TaskSpec());

        Expect(
            "a: down",
            "b: paused",
            "A task would fit on b if you run `swarm node update --availability active b`",
            "A task would fit on a if you bring that node back",
            "A task would fit on a new node like a"
        );
    }

    [Fact]
    public void Host_port_names_its_service()
    {
        var port = new PortConfig
        {
            TargetPort = 80,
            PublishedPort = 8080,
            PublishMode = PublishMode.Host,
        };
        var spec = new ServiceSpec { Endpoint = new() { Ports = [port] } };
        _cluster.Create(spec, "other");
        _cluster.Create(spec with { Replicas = 2 });

        Expect(
            "a: host port 8080/tcp is used by service other",
            "b: host port 8080/tcp is used by service web",
            "A task would fit on a if you publish a free port in place of 8080/tcp",
            "A task would fit on a new node like a"
        );
    }

    [Fact]
    public void Platform_and_plugin_are_named()
    {
        var arm = new Platform { Os = "linux", Architecture = "aarch64" };
        var amd = arm with { Architecture = "x86_64" };
        var plugin = new EnginePlugin { Type = "Log", Name = "local" };
        _cluster.Describe("a", description => description with { Platform = arm });
        _cluster.Describe("b", description => description with { Platform = amd, Plugins = [plugin] });
        var task = new TaskSpec { Placement = new() { Platforms = [amd] } };
        _cluster.Create(1, task with { LogDriver = new() { Name = "gelf" } });

        Expect(
            "a: wrong platform (linux/arm64, linux/amd64 needed)",
            "b: no log driver gelf",
            "A task would fit on a if you update the service to an image for linux/arm64"
        );
    }

    [Fact]
    public void Limit_of_replicas_can_be_raised()
    {
        _cluster.Create(3, new TaskSpec { Placement = new() { MaxReplicasPerNode = 1 } });

        Expect(
            "a and b: no place for another replica (1 there, 1 allowed)",
            "A task would fit on a if you run `swarm service update --replicas-max-per-node 2 web`",
            "A task would fit on a new node like a"
        );
    }

    [Fact]
    public void Task_with_fixed_data_gets_advice_only_for_its_node()
    {
        _cluster.Loops.Node("b", node => node with { BindData = ["web.0:/srv/uploads"] });
        _cluster.Create(2, Reserving(1024), "other");
        _cluster.Create(1, Mounting(Reserving(100), MountType.Bind, "/srv/uploads"));

        Expect(
            "a: too little memory (0MiB free, 100MiB needed); the task's data is on b",
            "b: too little memory (0MiB free, 100MiB needed)",
            "A task would fit on b if you free 100MiB of the memory that is reserved there"
        );
    }

    [Fact]
    public void Volume_can_move_to_a_node_with_room()
    {
        var volume = new ServiceVolume
        {
            Id = "volume",
            Name = "db",
            NodeId = "b",
            Users = [new VolumeUser { ServiceName = "web", Slot = 1 }],
        };
        _cluster.Loops.Write(transaction => transaction.Create(volume));
        _cluster.Set("b", NodeAvailability.Pause);
        _cluster.Create(1, Mounting(new TaskSpec(), MountType.Volume, "db"));

        Expect(
            "a: volume db is on b",
            "b: paused",
            "A task would fit on b if you run `swarm node update --availability active b`",
            "A task would fit on a if you run `swarm volume move db a`"
        );
    }

    [Fact]
    public void Claim_counts_against_other_tasks_and_not_against_its_own()
    {
        var onA = new Placement { Constraints = ["node.hostname==a"] };
        _cluster.Set("b", NodeAvailability.Pause);
        _cluster.Create(1, Reserving(600), "leaving");
        _cluster.Create(1, Reserving(800) with { Placement = onA });
        _cluster.Create(1, Reserving(500), "small");
        var leaving = _cluster.Loops.View.Services.Find("leaving")!;
        _cluster.Loops.Write(transaction => transaction.Update(leaving with { Spec = leaving.Spec with { Replicas = 0 } }));
        _cluster.Loops.Settle();

        Assert.Equal("a: too little memory (424MiB free, 800MiB needed)", _cluster.Waiting.Lacks[0]);
        Assert.Equal("A task would fit on a if you wait for the tasks that are stopping there", _cluster.Waiting.Remedies[0]);
        var small = ServiceExplanation.Of(_cluster.Loops.View, _cluster.Loops.View.Services.Find("small")!).Single();
        Assert.Equal("a: too little memory (0MiB free, 500MiB needed, 800MiB held for other tasks)", small.Lacks[0]);
    }

    [Fact]
    public void Successor_may_count_on_the_room_of_the_task_that_it_replaces()
    {
        _cluster.Create(1, Reserving(600));
        _cluster.Update(Reserving(2000));

        Assert.StartsWith("web.1 is on a: ", _cluster.Sentences[0]);
        Assert.StartsWith("web.1 (next) waits: no suitable node", _cluster.Sentences[1]);
        Assert.Equal("a and b: too little memory (1024MiB free, 2000MiB needed)", Assert.Single(_cluster.Waiting.Lacks));
    }

    [Fact]
    public void Tasks_of_a_global_service_have_only_their_own_nodes()
    {
        _cluster.Create(1, Reserving(600), "other");
        _cluster.Create(new ServiceSpec { Mode = ServiceMode.Global, Task = Reserving(500) });

        Assert.StartsWith("web.a waits: ", _cluster.Waiting.Text);
        Expect(
            "a: too little memory (424MiB free, 500MiB needed)",
            "A task would fit on a if you run `swarm service update --reserve-memory 424MiB web`",
            "A task would fit on a if you free 76MiB of the memory that is reserved there"
        );
    }

    [Fact]
    public void Task_that_waits_for_a_dependency_has_only_that_reason()
    {
        var labels = new Annotations().Labels.Add(DependencyLabel.Name, "db:service_healthy");
        _cluster.Create(new ServiceSpec { Annotations = new() { Labels = labels } });

        Assert.StartsWith("web.1 waits: waiting for service ", _cluster.Waiting.Text);
        Assert.Empty(_cluster.Waiting.Lacks);
    }

    [Fact]
    public void Task_does_not_lack_the_room_that_it_is_about_to_get()
    {
        _cluster.Create(3, Reserving(600));
        _cluster.AddNode("c");

        Assert.Equal("web.3 waits: the scheduler is about to assign a node", _cluster.Waiting.Text);
    }

    [Theory]
    [InlineData("self")]
    [InlineData("b")]
    public void Remedy_has_the_id_of_a_node_whose_name_means_something_else(string name)
    {
        _cluster.Describe("a", description => description with { Hostname = name });
        _cluster.Set("a", NodeAvailability.Pause);
        _cluster.Loops.Node("b", node => node with { Status = new() { State = NodeState.Down } });
        _cluster.Create(1, new TaskSpec());

        Assert.Equal("A task would fit on a if you run `swarm node update --availability active a`", _cluster.Waiting.Remedies[0]);
    }

    [Fact]
    public void Update_of_a_job_is_said_to_run_it_again()
    {
        _cluster.Create(new ServiceSpec { Mode = ServiceMode.GlobalJob, Task = Reserving(2000) });

        Assert.EndsWith("--reserve-memory 1024MiB web` (which runs the job again)", _cluster.Waiting.Remedies[0]);
    }

    [Fact]
    public void Project_leaves_its_node_by_a_deployment()
    {
        var labels = new Annotations().Labels.Add(ProjectLabels.Node, "gone");
        var task = new TaskSpec { Placement = new() { Constraints = ["node.hostname==gone"] } };
        _cluster.Create(
            new ServiceSpec
            {
                Annotations = new() { Labels = labels },
                Task = task,
            }
        );

        var remedy = Assert.Single(_cluster.Waiting.Remedies);
        Assert.Equal("A task would fit on a if you move the project with `swarm stack deploy --node a`", remedy);
    }

    [Fact]
    public void Constraint_stays_if_data_would_not_follow()
    {
        var task = new TaskSpec { Placement = new() { Constraints = ["node.hostname==gone"] } };
        _cluster.Create(1, Mounting(task, MountType.Bind, "/srv/uploads"));

        Assert.Empty(_cluster.Waiting.Remedies);
    }

    private void Expect(params string[] lines)
    {
        var waiting = _cluster.Waiting;
        Assert.Equal(string.Join('\n', lines), string.Join('\n', waiting.Lacks.Concat(waiting.Remedies)));
    }
}
