using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

/// <summary>An update holds after its canaries, whatever happens, until a user decides.</summary>
public sealed class CanaryTests : MishapTest
{
    private const string Label = "swarm.update.canary";

    private static readonly ServiceSpec Three = Operator.WithLabel(Web, Label, "1") with { Replicas = 3 };

    [Theory]
    [InlineData(ServiceMode.Replicated, 0)]
    [InlineData(ServiceMode.Replicated, 1)]
    [InlineData(ServiceMode.Global, 1)]
    public void An_update_holds_beyond_its_deadline_until_it_is_promoted(ServiceMode mode, ulong parallelism)
    {
        Hold(
            Operator.WithLabel(Three, "swarm.update.timeout", "30s") with
            {
                Mode = mode,
                Update = new() { Parallelism = parallelism },
            }
        );
        World.Lead(1);
        Update(spec => spec);
        Run(120);
        AssertHolds(canaries: 1, others: 2);
        User.Promote(Name);
        Run(60);
        AssertServing(3, Next);
        Assert.Equal("update completed", Status.Message);
    }

    [Fact]
    public void Scaling_crashes_and_lost_nodes_change_the_revision_of_no_slot()
    {
        Hold(Three);
        Scale(5);
        Serving.FindAll(task => task.Revision == 1).ForEach(Crash);
        Begin(Outage.Power, Workers.Single(machine => machine.Executor.Serving.Any(task => task.Revision == 2)));
        Run(60);
        AssertHolds(canaries: 1, others: 4);
        RollBack();
        Run(40);
        AssertServing(5, SimulatedImages.Slow);
    }

    [Theory]
    [InlineData(FailureAction.Continue, UpdateState.Paused)]
    [InlineData(FailureAction.Rollback, UpdateState.RollbackCompleted)]
    public void A_canary_that_crashes_at_any_time_fails_the_update(FailureAction action, UpdateState outcome)
    {
        Hold(Three with { Update = OneByOne with { FailureAction = action, MaxFailureRatio = 0.5 } });
        Crash(Serving.Single(task => task.Revision == 2));
        Run(60);
        Assert.Equal(outcome, Status.State);
        Assert.Throws<ControlException>(() => User.Promote(Name));
    }

    [Fact]
    public void A_larger_number_widens_the_trial()
    {
        Hold(Three);
        Update(spec => Operator.WithLabel(spec, Label, "2"));
        Run(40);
        AssertHolds(canaries: 2, others: 1);
    }

    [Fact]
    public void The_next_release_replaces_the_canary_and_its_new_replicas_get_the_stable_revision()
    {
        Hold(Three);
        Update(spec => Operator.WithImage(spec, Third) with { Replicas = 4 });
        Run(60);
        Assert.Equal((3, 0, 1), (CountOf(SimulatedImages.Slow), CountOf(Next), CountOf(Third)));
    }

    [Theory]
    [InlineData("10%", ServiceMode.Replicated)]
    [InlineData("-1", ServiceMode.Replicated)]
    [InlineData("1", ServiceMode.GlobalJob)]
    public void An_unusable_label_is_refused(string value, ServiceMode mode)
    {
        Assert.Contains(
            Label,
            Assert.Throws<ControlException>(() => User.Create(Operator.WithLabel(Web, Label, value) with { Mode = mode })).Message
        );
    }

    [Fact]
    public void Deploying_the_earlier_file_removes_the_canary()
    {
        Hold(Three);
        UpdateTo(SimulatedImages.Slow);
        Run(40);
        AssertServing(3, SimulatedImages.Slow);
        Assert.Equal(UpdateState.Completed, Status.State);
    }

    [Fact]
    public void A_canary_that_crashes_again_fails_the_continued_update()
    {
        Hold(Three);
        Crash(Serving.Single(task => task.Revision == 2));
        Run(30);
        Update(spec => spec);
        Run(30);
        AssertHolds(canaries: 1, others: 2);
        Crash(Serving.Single(task => task.Revision == 2));
        Run(5);
        Assert.Equal(UpdateState.Paused, Status.State);
    }

    [Fact]
    public void A_replica_without_a_node_is_no_canary()
    {
        Hold(Three with { Replicas = 4, Task = Web.Task with { Placement = Web.Task.Placement with { MaxReplicasPerNode = 1 } } });
        Assert.Equal(2, FewestServing);
    }

    [Fact]
    public void Scaling_to_zero_and_back_promotes_nothing()
    {
        Deploy(Three);
        UpdateTo(Next);
        Run(2);
        Scale(0);
        Run(30);
        Scale(3);
        Run(60);
        AssertHolds(canaries: 1, others: 2);
    }

    [Fact]
    public void A_global_service_that_moves_to_other_nodes_starts_on_one_of_them()
    {
        Deploy(Operator.WithConstraint(Three, "node.id==node0") with { Mode = ServiceMode.Global });
        Update(spec => Operator.WithImage(Operator.WithConstraint(spec, "node.id!=node0"), Next));
        Run(40);
        AssertHolds(canaries: 1, others: 1);
        User.Promote(Name);
        Run(40);
        AssertServing(3, Next);
    }

    [Fact]
    public void An_update_with_more_canaries_than_slots_holds_too()
    {
        Deploy(Operator.WithLabel(Three, Label, "5"));
        UpdateTo(Next);
        Run(60);
        AssertHolds(canaries: 3, others: 0);
    }

    [Fact]
    public void A_rollback_that_is_scaled_meanwhile_has_no_canary()
    {
        Hold(Three);
        RollBack();
        Run(1);
        Scale(4);
        Run(40);
        AssertServing(4, SimulatedImages.Slow);
        Assert.Equal(UpdateState.RollbackCompleted, Status.State);
    }

    [Fact]
    public void Scaling_down_keeps_the_canary_unless_it_would_be_the_only_task()
    {
        Hold(Three);
        var canary = Serving.Single(task => task.Revision == 2).Id;
        Scale(2);
        Run(40);
        AssertHolds(canaries: 1, others: 1);
        Assert.Contains(Serving, task => task.Id == canary);
        Scale(1);
        Run(40);
        AssertHolds(canaries: 0, others: 1);
    }

    [Fact]
    public void A_canary_that_is_gone_cannot_be_promoted_and_gets_another_slot()
    {
        Hold(Three);
        Scale(0);
        Run(30);
        Assert.Contains("no canary that runs", Assert.Throws<ControlException>(() => User.Promote(Name)).Message);
        Scale(3);
        Run(60);
        AssertHolds(canaries: 1, others: 2);
    }

    [Fact]
    public void The_earlier_file_needs_no_canary_after_a_promotion_but_a_rejected_one_does()
    {
        Hold(Three);
        User.Promote(Name);
        Run(60);
        UpdateTo(SimulatedImages.Slow);
        Run(60);
        AssertServing(3, SimulatedImages.Slow);
        RollBack();
        Run(60);
        UpdateTo(SimulatedImages.Slow);
        Run(60);
        Assert.Equal((UpdatePhase.Holding, 1), (Service.Update!.Phase, CountOf(SimulatedImages.Slow)));
    }

    [Fact]
    public void A_release_that_the_earlier_file_has_replaced_returns_with_a_canary()
    {
        Hold(Three);
        for (var round = 0; round < 2; round++)
        {
            User.Promote(Name);
            Run(60);
            UpdateTo(SimulatedImages.Slow);
            Run(60);
            AssertServing(3, SimulatedImages.Slow);
            UpdateTo(Next);
            Run(60);
            AssertHolds(canaries: 1, others: 2);
        }
    }

    private void Hold(ServiceSpec spec)
    {
        Deploy(spec);
        UpdateTo(Next);
        Run(40);
        AssertHolds(canaries: 1, others: 2);
    }

    private void AssertHolds(int canaries, int others) =>
        Assert.Equal((UpdatePhase.Holding, canaries, others), (Service.Update!.Phase, CountOf(Next), CountOf(SimulatedImages.Slow)));
}
