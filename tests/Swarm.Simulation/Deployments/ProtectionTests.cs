using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Deployments;

/// <summary>What happens to the labels of a private service while a deployment waits for its job.</summary>
public sealed class ProtectionTests : DeploymentTest
{
    [Fact]
    public void Protection_that_is_added_meanwhile_stays_also_after_a_restart()
    {
        var begun = Begin(new Shop(2) { JobImage = SimulatedImages.LongJob, WithWeb = WithPort });
        Run(1);
        User.Update(Shop.Web, LimitedPort);
        User.Update(Shop.Web, spec => spec with { Task = spec.Task with { ForceUpdate = 1 } });
        Assert.Equal(DeploymentOutcome.Completed, End(begun).Outcome);
        AssertImages("image:2", "image:2");
        Assert.Equal([AccessLabels.PortAllow], AccessLabels.In(User.Service(Shop.Web).Spec));
    }

    [Fact]
    public void Step_fails_if_that_protection_would_not_cover_its_port()
    {
        var onHost = new EndpointSpec { Ports = [new() { TargetPort = 80, PublishMode = PublishMode.Host }] };
        var begun = Begin(new Shop(2) { JobImage = SimulatedImages.LongJob, WithWeb = spec => spec with { Endpoint = onHost } });
        Run(1);
        User.Update(Shop.Web, LimitedPort);
        Assert.Contains("cannot limit port 80", StepOf(End(begun), Shop.Web).Text);
        Assert.Equal(["image:1"], ImagesOf(Shop.Web));
    }

    [Fact]
    public void Users_that_a_waiting_step_names_cannot_be_removed()
    {
        User.CreateSecret("staff", "ann:tea");
        Begin(new Shop(2) { JobImage = SimulatedImages.LongJob, WithWeb = PrivateSite });
        Run(1);
        Assert.Contains("until its update has completed", Assert.Throws<ControlException>(() => User.RemoveSecret("staff")).Message);
    }

    [Fact]
    public void Failed_update_is_paused_if_its_rollback_would_bring_back_an_open_port()
    {
        User.CreateSecret("staff", "ann:tea");
        Release(new Shop(2) { WithWeb = WithPort });
        User.Update(Shop.Web, spec => PrivateSite(Operator.WithImage(spec, SimulatedImages.Broken)) with { Endpoint = null });
        Run(60);
        var web = User.Service(Shop.Web);
        Assert.Equal((UpdatePhase.Paused, null), (web.Update!.Phase, web.Spec.Endpoint));
        Assert.Contains("port 8080/tcp leads past the protection of swarm.http.users", web.Update.CauseText);
    }

    [Fact]
    public void Services_of_one_host_get_their_protection_in_one_deployment()
    {
        Release(Sites(guarded: 0));
        var refusal = Assert.Throws<ControlException>(() => User.Deploy(Sites(guarded: 1)));
        Assert.Contains("service shop_b would leave a.test/b open beside a.test/a", refusal.Message);
        Assert.Equal(DeploymentOutcome.Completed, Release(Sites(guarded: 2)).Outcome);

        static StackRelease Sites(int guarded) => new(Shop.Name, [Site("a", guarded > 0), Site("b", guarded > 1)]);

        static ServiceSpec Site(string name, bool isGuarded)
        {
            var spec = Operator.WithLabel(Shop.Spec($"shop_{name}", "image:1", dependency: null), SiteLabels.Name, $"a.test/{name}");
            return isGuarded ? Operator.WithLabel(spec, AccessLabels.SiteAllow, "10.0.0.1") : spec;
        }
    }

    private static ServiceSpec WithPort(ServiceSpec spec) =>
        spec with
        {
            Endpoint = new() { Ports = [new() { PublishedPort = 8080, TargetPort = 80 }] },
        };

    private static ServiceSpec LimitedPort(ServiceSpec spec) => Operator.WithLabel(WithPort(spec), AccessLabels.PortAllow, "10.0.0.1");

    private static ServiceSpec PrivateSite(ServiceSpec spec) =>
        Operator.WithLabel(Operator.WithLabel(spec, SiteLabels.Name, "a.test"), AccessLabels.SiteUsers, "staff");
}
