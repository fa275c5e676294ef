using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Mishaps;

/// <summary>A rollback undoes one change, and keeps what was set later.</summary>
public sealed class RollbackTests : MishapTest
{
    private static readonly ServiceSpec Site = Operator.WithLabel(Web, SiteLabels.Name, "a.test") with { Replicas = 2, Update = RollsBack };

    private IEnumerable<int> Ports => Service.Endpoint.Ports.Select(port => port.PublishedPort).Order();

    [Fact]
    public void An_automatic_rollback_restores_what_the_release_set_and_keeps_later_names_and_ports()
    {
        Deploy(WithPort(Operator.WithLabel(Site, "swarm.update.canary", "1"), 8080));
        Update(spec => Operator.WithLabel(Operator.WithLabel(Operator.WithImage(spec, Next), "team", "new"), "tier", "new"));
        Run(40);
        Update(spec => WithPort(Operator.WithLabel(Operator.WithLabel(spec, SiteLabels.Name, "a.test,b.test"), "tier", "later"), 8099));
        Run(1);
        Assert.Equal([8099], Ports);
        Crash(Serving.Single(task => task.Revision == 2));
        Run(60);
        AssertServing(2, SimulatedImages.Slow);
        Assert.Equal(("a.test,b.test", null, "later"), (Label(SiteLabels.Name), Label("team"), Label("tier")));
        Assert.Equal([8099], Ports);
    }

    [Fact]
    public void A_return_to_a_revision_keeps_the_site_and_the_schedule_that_came_later()
    {
        Deploy(Web with { Replicas = 1 });
        UpdateTo(Next);
        Run(30);
        Update(spec => Operator.WithLabel(Operator.WithLabel(spec, SiteLabels.Name, "a.test"), SiteLabels.Port, "8080"));
        Update(spec => Operator.WithLabel(spec, "swarm.cron", "@yearly"));
        Run(30);
        User.RollBack(Name, 1);
        Run(30);
        AssertServing(1, SimulatedImages.Slow);
        Assert.Equal(("a.test", "8080", "@yearly"), (Label(SiteLabels.Name), Label(SiteLabels.Port), Label("swarm.cron")));
    }

    [Fact]
    public void A_return_to_a_revision_of_an_older_manager_keeps_all_settings()
    {
        Deploy(Site);
        UpdateTo(Next);
        Run(60);
        Update(spec => Operator.WithLabel(Operator.WithImage(spec, Third), "team", "a"));
        Run(60);
        var older = Service.History with { Revisions = [.. Service.History.Revisions.Select(one => one with { FollowsSettings = false })] };
        World.Call(() => World.Write(new StoreTransaction().Update(Service with { History = older })));
        User.RollBack(Name, 1);
        Assert.Equal((SimulatedImages.Slow, "a"), (Service.Spec.Task.Container.Image, Label("team")));
    }

    [Fact]
    public void A_rollback_after_a_restart_undoes_the_release_before_it()
    {
        Deploy(Site);
        UpdateTo(Next);
        Run(60);
        Restart();
        Run(60);
        RollBack();
        Run(60);
        AssertServing(2, SimulatedImages.Slow);
        Assert.Equal([false, true, true], Service.History.Revisions.Select(revision => revision.IsRejected));
    }

    [Fact]
    public void A_failed_release_returns_to_the_release_before_the_restarts_and_keeps_their_tasks()
    {
        Deploy(Site);
        for (var night = 0; night < 2; night++)
        {
            Restart();
            Run(60);
        }

        var serving = Serving.ConvertAll(task => task.Id);
        UpdateTo(SimulatedImages.Missing);
        Run(60);
        Assert.Equal(serving, Serving.Select(task => task.Id));
        Assert.Equal((1, UpdateState.RollbackCompleted), (Service.History.Current, Status.State));
    }

    [Fact]
    public void A_rollback_of_a_setting_does_not_repeat_a_later_restart()
    {
        Deploy(Site);
        Scale(1);
        Restart();
        Run(60);
        var restarted = Serving.Single().Id;
        RollBack();
        Run(60);
        AssertServing(2, SimulatedImages.Slow);
        Assert.Contains(Serving, task => task.Id == restarted);
    }

    [Fact]
    public void A_restart_that_fails_is_taken_back_alone()
    {
        Deploy(Site);
        UpdateTo(Next);
        Run(60);
        var serving = Serving.ConvertAll(task => task.Id);
        BreakPulls(Next);
        Restart();
        Run(60);
        Assert.Equal(serving, Serving.Select(task => task.Id));
        Assert.Equal(UpdateState.RollbackCompleted, Status.State);
        RollBack();
        Run(60);
        AssertServing(2, SimulatedImages.Slow);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public void Scaling_leaves_an_automatic_rollback_what_it_is(int seconds)
    {
        Deploy(Site);
        UpdateTo(SimulatedImages.Crashing);
        Assert.True(World.Run(TimeSpan.FromMinutes(1), () => Service.UpdateStatus?.State == UpdateState.RollbackStarted));
        Run(seconds);
        Assert.Contains("rollback --to N web", Assert.Throws<ControlException>(RollBack).Message);
        Scale(3);
        Run(60);
        AssertServing(3, SimulatedImages.Slow);
        Assert.StartsWith("rollback completed: update rolled back due to", Status.Message);
    }

    [Fact]
    public void A_correction_does_not_wait_for_the_next_attempt_to_pull_a_missing_image()
    {
        Deploy(Site with { Update = OneByOne });
        Update(spec => Operator.WithImage(spec, SimulatedImages.Missing) with { Replicas = 3 });
        Run(200);
        UpdateTo(Next);
        Run(60);
        AssertServing(3, Next);
    }

    [Fact]
    public void A_rollback_starts_first_if_updates_do()
    {
        Deploy(Site with { Replicas = 1, Update = OneByOne with { Order = UpdateOrder.StartFirst } });
        UpdateTo(Next);
        Run(30);
        RollBack();
        Run(30);
        AssertServing(1, SimulatedImages.Slow);
        Assert.Equal(1, FewestServing);
    }

    [Fact]
    public void A_port_alone_is_a_release_that_restarts_no_task()
    {
        Deploy(Site);
        Update(spec => Operator.WithLabel(spec, SiteLabels.Port, "8080"));
        Run(30);
        AssertUntouched();
        Assert.All(Tasks, task => Assert.Equal((2, "8080"), (task.Revision, task.ServiceLabels[SiteLabels.Port])));
    }

    [Fact]
    public void A_port_alone_is_tried_on_the_canaries_first()
    {
        Deploy(WithPort(Operator.WithLabel(Web, "swarm.update.canary", "1"), 8080) with { Replicas = 2 });
        Update(spec => Operator.WithLabel(spec, SiteLabels.Name, "a.test"));
        Update(spec => Operator.WithLabel(spec, SiteLabels.Port, "8080"));
        Run(60);
        Assert.Equal([1, 2], Serving.Select(task => task.Revision).Order());
    }

    [Fact]
    public void A_port_that_follows_its_release_does_not_end_the_trial()
    {
        Deploy(Site with { Replicas = 1 });
        Update(spec => Operator.WithImage(spec, Next) with { Update = RollsBack with { Monitor = TimeSpan.FromMinutes(2) } });
        Run(20);
        Update(spec => Operator.WithLabel(spec, SiteLabels.Port, "8080"));
        Run(5);
        Crash(Serving.Single());
        Run(30);
        AssertServing(1, SimulatedImages.Slow);
    }

    [Fact]
    public void A_later_order_of_rollbacks_stays_although_it_equals_the_default()
    {
        Deploy(Site with { Update = OneByOne with { Order = UpdateOrder.StartFirst } });
        UpdateTo(SimulatedImages.Hanging);
        Run(5);
        Update(spec => spec with { Rollback = OneByOne });
        RollBack();
        Assert.Equal(UpdateOrder.StopFirst, Service.Spec.Rollback?.Order);
    }

    [Fact]
    public void A_later_label_that_needs_the_release_prevents_its_rollback()
    {
        Deploy(Site);
        Update(spec => spec with { Task = spec.Task with { Limits = new() { MemoryBytes = 256 << 20 } } });
        Run(2);
        Update(spec => Operator.WithLabel(Operator.WithLabel(spec, "swarm.scale", "2-3"), "swarm.scale.memory", "80%"));
        Assert.Contains("swarm.scale.memory is a percentage", Assert.Throws<ControlException>(RollBack).Message);
    }

    private static ServiceSpec WithPort(ServiceSpec spec, int port) =>
        spec with
        {
            Endpoint = new() { Ports = [new() { PublishedPort = port, TargetPort = 80 }] },
        };

    private string? Label(string name) => Service.Spec.Annotations.Labels.GetValueOrDefault(name);

    private void Restart() => Update(spec => spec with { Task = spec.Task with { ForceUpdate = spec.Task.ForceUpdate + 1 } });
}
