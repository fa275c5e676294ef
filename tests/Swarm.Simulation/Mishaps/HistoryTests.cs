using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Mishaps;

/// <summary>The revisions that a service keeps, and the return to one of them.</summary>
public sealed class HistoryTests : MishapTest
{
    [Fact]
    public void Each_change_of_the_tasks_is_a_revision_with_its_outcome()
    {
        Deploy(Web with { Replicas = 1, Update = RollsBack });
        UpdateTo(SimulatedImages.Broken);
        Run(40);
        Scale(2);
        Update(spec => User.WithSecret(Operator.WithImage(spec, Next), "key"));
        Run(60);
        UpdateTo(SimulatedImages.Hanging);
        Run(10);
        Assert.Equal(
            ["1 Stable ", "2 Failed image", "3 Stable image secrets", "4 OnTrial image"],
            Service.History.Revisions.Select(one => $"{one.Number} {one.State} {one.Changes}")
        );
        Assert.Equal(3, Assert.Single(Serving).Revision);
    }

    [Fact]
    public void A_first_revision_fails_without_an_update_and_recovers()
    {
        BreakStarts(SimulatedImages.Slow);
        User.Create(Web with { Replicas = 1 });
        Run(20);
        BreakStarts();
        Run(25);
        Assert.Equal(RevisionState.Failed, Service.History.StateOf(1));
        Run(30);
        Assert.Equal(RevisionState.Stable, Service.History.StateOf(1));
    }

    [Fact]
    public void The_stable_revision_outlasts_any_number_of_bad_ones()
    {
        Deploy(Web with { Replicas = 1 });
        for (var release = 0; release < 12; release++)
        {
            UpdateTo($"{SimulatedImages.Missing}:{release}");
            Run(4);
        }

        Assert.EndsWith(
            "has no revision 2: its history has 1, 5, 6, 7, 8, 9, 10, 11, 12, 13",
            Assert.Throws<ControlException>(() => User.RollBack(Name, 2)).Message
        );
        RollBack();
        Run(10);
        AssertUntouched();
        Assert.Equal((1, "rollback completed"), (Service.History.Current, Status.Message));
    }

    [Fact]
    public void A_return_to_a_release_keeps_the_replicas_and_is_possible_after_many_restarts()
    {
        Deploy(Web with { Replicas = 1 });
        UpdateTo(Next);
        for (var night = 1UL; night < 13; night++)
        {
            Run(20);
            Update(spec => spec with { Task = spec.Task with { ForceUpdate = night } });
        }

        Scale(2);
        User.RollBack(Name, 1);
        Run(60);
        AssertServing(2, SimulatedImages.Slow);
    }

    [Fact]
    public void A_return_names_the_secret_that_is_gone()
    {
        Deploy(User.WithSecret(Web with { Replicas = 1 }, "old"));
        Update(spec => User.WithSecret(spec, "new"));
        Run(30);
        User.RemoveSecret("old");
        Assert.EndsWith("secret not found: old", Assert.Throws<ControlException>(() => User.RollBack(Name, 1)).Message);
    }

    [Fact]
    public void A_return_to_a_revision_that_no_longer_works_costs_one_slot()
    {
        Deploy(Web with { Replicas = 3 });
        UpdateTo(Next);
        Run(60);
        BreakStarts(SimulatedImages.Slow);
        RollBack();
        Run(30);
        Scale(4);
        Run(30);
        AssertServing(3, Next);
        Assert.Equal(UpdateState.RollbackPaused, Status.State);
        Assert.StartsWith("rollback paused due to failure", Status.Message);
    }

    [Fact]
    public void Very_large_specs_leave_the_history_but_not_the_next_rollback()
    {
        Deploy(Operator.WithLabel(Web, "large", new string('x', 300_000)) with { Replicas = 1 });
        UpdateTo(Next);
        Run(30);
        UpdateTo(Third);
        Run(30);
        Assert.Contains("exceeds 256 KiB", Assert.Throws<ControlException>(() => User.RollBack(Name, 1)).Message);
        User.RollBack(Name, 2);
        Run(30);
        AssertServing(1, Next);
    }

    [Fact]
    public void A_task_that_meets_new_constraints_gets_their_revision_without_a_restart()
    {
        Deploy(Operator.WithConstraint(Web, "node.id==node1") with { Replicas = 1 });
        Update(spec => Operator.WithConstraint(spec, "node.id!=node0"));
        Run(10);
        AssertUntouched();
        Assert.Equal((2, RevisionState.Stable), (Tasks.Single().Revision, Service.History.StateOf(2)));
        UpdateTo(SimulatedImages.Missing);
        Run(10);
        Begin(Outage.Power, Home);
        Run(30);
        AssertServing(1, SimulatedImages.Slow);
    }

    [Fact]
    public void A_verdict_does_not_outdate_the_version_that_a_client_has_read()
    {
        User.Create(Web);
        Run(1);
        var version = Service.Meta.Version;
        Run(30);
        Assert.NotEqual(version, Service.Meta.Version);
        User.Update(Name, spec => Operator.WithImage(spec, Next), version);
        Run(30);
        Assert.EndsWith("out of sequence", Assert.Throws<ControlException>(() => User.Update(Name, spec => spec, version)).Message);
    }

    [Fact]
    public void A_paused_service_of_an_older_manager_gets_its_revisions_without_a_restart()
    {
        Deploy(Web with { Replicas = 2 });
        UpdateTo(SimulatedImages.Missing);
        Run(20);
        var message = Status.Message;
        var older = new StoreTransaction().Update(Service with { History = new(), Update = null });
        Tasks.ToList().ForEach(task => older.Update(task with { Revision = 0 }));
        World.Call(() => World.Write(older));
        Run(60);
        AssertUntouched();
        Assert.Equal([RevisionState.Stable, RevisionState.Failed], Service.History.Revisions.Select(one => one.State));
        Assert.Equal((message, UpdateCause.TaskFailure), (Status.Message, Service.Update!.Cause));
        Scale(3);
        Run(20);
        Assert.Equal([1, 1, 1], Tasks.Where(task => task.DesiredState == TaskState.Running).Select(task => task.Revision));
    }

    [Fact]
    public void An_update_that_an_older_manager_completed_without_its_slots_replaces_no_task()
    {
        Deploy(Web with { Replicas = 1 });
        var status = new UpdateStatus
        {
            State = UpdateState.Completed,
            FailedSlots = ["1"],
            Message = "update completed, but 1 of 1 new tasks failed",
        };
        var older = Service with
        {
            Spec = Operator.WithImage(Service.Spec, Next),
            PreviousSpec = Service.Spec,
            SpecVersion = Service.Meta.Version,
            UpdateStatus = status,
        };
        World.Call(() => World.Write(new StoreTransaction().Update(older)));
        Run(60);
        AssertUntouched();
        Assert.Equal((UpdateState.Paused, 2), (Status.State, Service.History.Current));
    }

    [Fact]
    public void A_stable_revision_stays_stable_while_its_tasks_fail()
    {
        Deploy(Web with { Replicas = 1 });
        BreakStarts(SimulatedImages.Slow);
        Serving.ForEach(Crash);
        Run(30);
        Assert.Equal(RevisionState.Stable, Service.History.StateOf(1));
    }

    [Fact]
    public void A_version_from_the_start_of_an_update_is_accepted_after_its_end()
    {
        Deploy(Web with { Replicas = 1 });
        UpdateTo(Next);
        var version = Service.Meta.Version;
        Run(30);
        User.Update(Name, spec => spec with { Replicas = 2 }, version);
        Assert.Equal(2UL, Service.Spec.Replicas);
    }
}
