using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

/// <summary>The first worker, which the scheduler prefers, has a bad disk.</summary>
public sealed class SickNodeTests : MishapTest
{
    private static readonly ServiceSpec Single = Operator.WithImage(Web, "quick") with { Replicas = 1 };

    [Fact]
    public void Rejected_task_runs_on_another_node_within_five_seconds()
    {
        Workers[0].Executor.IsDiskFull = true;
        User.Create(Single);
        Run(4.9);

        Assert.Single(Serving);
        Assert.Single(Tasks, task => task.Status.State == TaskState.Rejected);
    }

    [Fact]
    public void Sick_node_gets_a_task_only_if_no_other_can_take_it()
    {
        Report();
        Deploy(Web);
        Assert.Empty(Workers[0].Executor.All);

        User.Create(Operator.WithConstraint(Single with { Annotations = new() { Name = "bound" } }, "node.id==node1"));
        Run(30);
        Assert.Single(Workers[0].Executor.Serving);
    }

    [Fact]
    public void Update_that_meets_a_full_disk_goes_on_elsewhere()
    {
        Deploy(Single with { Replicas = 3 });
        Workers[0].Executor.IsDiskFull = true;
        UpdateTo("next");
        Run(60);

        AssertServing(3, "next");
        Assert.Contains(Tasks, task => task.Status.State == TaskState.Rejected);
    }

    [Fact]
    public void Update_of_a_global_service_passes_a_full_disk_and_returns_when_there_is_room()
    {
        Deploy(Single with { Mode = ServiceMode.Global, Update = OneByOne });
        Workers[0].Executor.IsDiskFull = true;
        UpdateTo("next");
        Run(2);
        Assert.Contains(Tasks, task => task.Status.State == TaskState.Rejected);
        Report();
        Run(60);
        Assert.Equal(["quick", "next", "next"], Serving.Select(task => task.Spec.Container.Image));
        Assert.Equal(UpdateState.Completed, Status.State);

        Workers[0].Executor.IsDiskFull = false;
        Workers[0].Conditions.Replace("storage", []);
        Run(30);
        AssertServing(3, "next");
    }

    [Fact]
    public void Update_of_a_global_service_pauses_if_it_does_not_fit_on_a_sound_disk()
    {
        Deploy(Single with { Mode = ServiceMode.Global, Update = OneByOne });
        Workers[0].Executor.IsDiskFull = true;
        UpdateTo("next");
        Run(90);
        Assert.Equal(UpdateState.Paused, Status.State);
        AssertUntouched();
    }

    [Fact]
    public void Task_leaves_a_disk_that_hangs_before_it_has_started()
    {
        Workers[0].Executor.IsDiskHanging = true;
        User.Create(Single);
        Run(5);
        Assert.Empty(Serving);

        Report();
        Run(5);
        Assert.Single(Serving);
    }

    private void Report()
    {
        Workers[0].Conditions.Raise(Condition.OfWrite("a file", "the disk is bad"));
        Run(4);
    }
}
