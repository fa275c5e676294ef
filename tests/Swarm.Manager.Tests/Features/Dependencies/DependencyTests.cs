using System.Collections.Immutable;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Allocation;
using Swarm.Manager.Orchestration;
using Swarm.Manager.Orchestration.Reaping;
using Swarm.Manager.Scheduling;
using Swarm.Model;

namespace Swarm.Manager.Tests.Features.Dependencies;

public sealed class DependencyTests
{
    private readonly LoopDriver _cluster = new(
        new FakeTimeProvider(),
        new OrchestrationLoop(new Random(1)),
        new AllocationLoop(new Random(2)),
        new SchedulingLoop(),
        new ReapingLoop()
    );

    public DependencyTests() => _cluster.Node("node");

    [Fact]
    public void Tasks_wait_until_their_dependency_is_healthy_and_explain_the_wait()
    {
        Create("web", "db:service_healthy", replicas: 2);
        Assert.All(Tasks("web"), task =>
            Assert.Equal((TaskState.Pending, "waiting for service db, which does not exist"), (task.Status.State, task.Status.Error))
        );
        Create("db");
        Assert.All(Tasks("web"), task => Assert.Equal("waiting for service db to be healthy", task.Status.Error));
        _cluster.ChangeLeader();
        _cluster.Report(Tasks("db").Single(), TaskState.Starting);
        _cluster.Settle();
        Assert.All(Tasks("web"), task => Assert.Equal(TaskState.Pending, task.Status.State));
        _cluster.Report(Tasks("db").Single(), TaskState.Running);
        _cluster.Settle();
        Assert.All(Tasks("web"), task => Assert.Equal((TaskState.Assigned, ""), (task.Status.State, task.Status.Error)));
    }

    [Fact]
    public void Wait_ends_when_the_node_of_a_kept_dependency_returns()
    {
        Create("db", change: spec => spec with { Mode = ServiceMode.Global });
        CatchUp();
        _cluster.Node("node", node => node with { Status = new() { State = NodeState.Down } });
        Create("web", "db:service_healthy");

        _cluster.Node("node", node => node with { Status = new() { State = NodeState.Ready } });
        _cluster.Settle();

        Assert.Equal(TaskState.Assigned, Tasks("web").Single().Status.State);
    }

    [Fact]
    public void Wait_ends_when_the_dependency_is_taken_from_the_service()
    {
        Create("web", "db:service_healthy");
        var web = Service("web");

        _cluster.Write(transaction => transaction.Update(web with { Spec = web.Spec with { Annotations = new() { Name = "web" } } }));
        _cluster.Settle();

        Assert.Equal(TaskState.Assigned, Tasks("web").Single().Status.State);
    }

    [Fact]
    public void Reason_for_a_wait_is_cut_like_the_error_of_a_node()
    {
        Create("web", new string('d', 2000) + ":service_started");
        Assert.Equal(1024, Assert.Single(Tasks("web")).Status.Error.Length);
    }

    [Fact]
    public void Started_container_is_sufficient_for_a_started_condition()
    {
        Create("db");
        Create("web", "db:service_started");
        Assert.Equal("waiting for service db to start", Tasks("web").Single().Status.Error);
        _cluster.Report(Tasks("db").Single(), TaskState.Starting);
        _cluster.Settle();
        Assert.Equal(TaskState.Assigned, Tasks("web").Single().Status.State);
    }

    [Fact]
    public void Job_dependency_is_complete_when_all_its_completions_are()
    {
        Create("migrate", change: spec => spec with { Mode = ServiceMode.ReplicatedJob, Replicas = 1, TotalCompletions = 2 });
        Create("web", "migrate:service_completed_successfully", change: spec => spec with { Mode = ServiceMode.Global });
        for (var completions = 0; completions < 2; completions++)
        {
            Assert.Equal("waiting for service migrate to complete", Tasks("web").Single().Status.Error);
            _cluster.Report(Tasks("migrate").Single(task => !task.Status.State.IsTerminal()), TaskState.Complete);
            _cluster.Settle();
        }

        Assert.Equal(TaskState.Assigned, Tasks("web").Single().Status.State);
    }

    [Fact]
    public void Failed_task_is_replaced_without_waiting_for_dependencies()
    {
        Create("db");
        Create("web", "db:service_healthy");
        CatchUp();
        CatchUp();
        _cluster.Report(Tasks("db").Single(), TaskState.Failed);
        _cluster.Report(Tasks("web").Single(), TaskState.Failed);
        _cluster.Settle();
        Assert.All(Tasks("db"), task => Assert.NotEqual(TaskState.Running, task.Status.State));
        Assert.Single(Tasks("web"), task => task.Status.State == TaskState.Assigned);
    }

    [Fact]
    public void During_an_update_old_tasks_run_until_their_dependency_is_updated()
    {
        Create("db");
        Create("web", "db:service_healthy", replicas: 2);
        CatchUp();
        CatchUp();
        Update("db");
        Update("web");
        _cluster.Settle();
        Assert.Equal(
            (UpdateState.Updating, "update is waiting for service db to be healthy"),
            (Status("web").State, Status("web").Message)
        );
        Assert.Equal(2, Tasks("web").Count(task => task is { DesiredState: TaskState.Running, Status.State: TaskState.Running }));
        _cluster.ChangeLeader();
        for (var i = 0; i < 4; i++)
        {
            CatchUp();
        }

        Assert.Equal("update in progress", Status("web").Message);
        for (var i = 0; i < 8; i++)
        {
            _cluster.Time.Advance(TimeSpan.FromSeconds(6));
            CatchUp();
        }

        Assert.Equal(UpdateState.Completed, Status("web").State);
        Assert.All(Tasks("web").Where(task => task.DesiredState == TaskState.Running), task => Assert.Equal(1UL, task.Spec.ForceUpdate));
    }

    [Fact]
    public void Services_with_circular_dependencies_do_not_wait()
    {
        Create("a", "b:service_healthy");
        Create("b", "c:service_started");
        Create("c", "a:service_healthy");
        foreach (var name in new[] { "a", "b", "c" })
        {
            Assert.Equal(TaskState.Assigned, Tasks(name).Single().Status.State);
        }
    }

    [Fact]
    public void Optional_dependency_is_waited_for_only_while_it_exists()
    {
        Create("web", "cache:service_healthy:optional");
        Assert.Equal(TaskState.Assigned, Tasks("web").Single().Status.State);
        Create("cache");
        Create("other", "cache:service_healthy:optional");
        Assert.Equal("waiting for service cache to be healthy", Tasks("other").Single().Status.Error);
        _cluster.Write(transaction => transaction.Update(Service("cache") with { PendingDelete = true }));
        _cluster.Settle();
        Assert.Equal(TaskState.Assigned, Tasks("other").Single().Status.State);
    }

    private void Create(string name, string? dependsOn = null, ulong replicas = 1, Func<ServiceSpec, ServiceSpec>? change = null)
    {
        var labels = ImmutableSortedDictionary<string, string>.Empty.WithComparers(StringComparer.Ordinal);
        var spec = new ServiceSpec
        {
            Annotations = new Annotations
            {
                Name = name,
                Labels = dependsOn is null ? labels : labels.Add(DependencyLabel.Name, dependsOn),
            },
            Replicas = replicas,
            Task = new TaskSpec { Restart = new RestartPolicy { Delay = TimeSpan.Zero } },
        };
        spec = change?.Invoke(spec) ?? spec;
        _cluster.Write(transaction =>
            transaction.Create(
                new Service
                {
                    Id = "id-" + name,
                    Spec = spec,
                    Job = spec.Mode.IsJob() ? new JobStatus() : null,
                }
            )
        );
        _cluster.Settle();
    }

    private void Update(string name)
    {
        var service = Service(name);
        _cluster.Write(transaction =>
            transaction.Update(
                service with
                {
                    Spec = service.Spec with { Task = service.Spec.Task with { ForceUpdate = 1 } },
                    PreviousSpec = service.Spec,
                    SpecVersion = service.Meta.Version,
                }
            )
        );
    }

    private Service Service(string name) => _cluster.View.Services.FindByName(name)!;

    private UpdateStatus Status(string name) => Service(name).UpdateStatus!;

    private IReadOnlyList<SwarmTask> Tasks(string name) =>
        [.. _cluster.View.TasksOfService("id-" + name).OrderBy(task => task.Meta.CreatedAt).ThenBy(task => task.Meta.Version)];

    private void CatchUp()
    {
        _cluster.Settle();
        _cluster.AgentsCatchUp();
        _cluster.Settle();
    }
}
