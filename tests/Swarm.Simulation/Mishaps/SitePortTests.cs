using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

/// <summary>A release keeps its port while the service is no site.</summary>
public sealed class SitePortTests : MishapTest
{
    private static readonly ServiceSpec One = Web with { Replicas = 1 };

    private string? Port => Service.Spec.Annotations.Labels.GetValueOrDefault(SiteLabels.Port);

    [Theory]
    [InlineData("8000")]
    [InlineData(null)]
    public void An_earlier_revision_keeps_its_port_when_the_site_is_removed_and_added_again(string? port)
    {
        Deploy(AsSite(One, port));
        Settle(spec => AsSite(Operator.WithImage(spec, Next), "8080"));
        Settle(WithoutSite);
        Settle(spec => AsSite(spec, "8080"));
        User.RollBack(Name, 1);
        Assert.Equal(port, Port);
    }

    [Fact]
    public void The_rollback_of_an_unfinished_update_has_the_port_of_its_release()
    {
        Deploy(AsSite(One, "8000"));
        Update(spec => AsSite(Operator.WithImage(spec, SimulatedImages.Hanging), "8080"));
        Run(5);
        Update(WithoutSite);
        Update(spec => AsSite(spec, "8080"));
        RollBack();
        Assert.Equal((SimulatedImages.Slow, "8000"), (Service.Spec.Task.Container.Image, Port));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_release_between_the_removal_and_the_return_changes_no_earlier_port(bool removesAlone)
    {
        Deploy(AsSite(One, "8000"));
        Settle(spec => removesAlone ? WithoutSite(spec) : spec);
        Settle(spec => WithoutSite(Operator.WithImage(spec, Next)));
        Settle(spec => AsSite(spec, "8080"));
        User.RollBack(Name, 1);
        Assert.Equal("8000", Port);
    }

    [Fact]
    public void The_current_revision_takes_the_port_with_which_the_site_returns()
    {
        // With a published port, the service stays on the ingress network, and so keeps its revision.
        Deploy(AsSite(One, "8000") with { Endpoint = new() { Ports = [new() { PublishedPort = 8099, TargetPort = 80 }] } });
        Settle(WithoutSite);
        Settle(spec => AsSite(spec, "8080"));
        Settle(spec => Operator.WithImage(spec, Next));
        Settle(spec => Operator.WithImage(spec, Third));
        User.RollBack(Name, 1);
        Assert.Equal("8080", Port);
    }

    [Fact]
    public void A_rollback_while_the_service_is_no_site_brings_no_label_back()
    {
        Deploy(AsSite(One, "8000"));
        Settle(spec => Operator.WithImage(spec, Next));
        Settle(WithoutSite);
        User.RollBack(Name, 1);
        Assert.Empty(Service.Spec.Annotations.Labels);
    }

    private static ServiceSpec AsSite(ServiceSpec spec, string? port)
    {
        var site = Operator.WithLabel(spec, SiteLabels.Name, "a.test");
        return port is null ? site : Operator.WithLabel(site, SiteLabels.Port, port);
    }

    private static ServiceSpec WithoutSite(ServiceSpec spec) => spec with { Annotations = One.Annotations };

    private void Settle(Func<ServiceSpec, ServiceSpec> change)
    {
        Update(change);
        Run(40);
    }
}
