using Swarm.Networking.Tests.Overlay;

namespace Swarm.Networking.Tests.Bridge;

public sealed class ConditionTests
{
    [Fact]
    public async Task Second_bridge_with_the_same_subnet_is_reported_until_it_is_gone()
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.CreateAsync(Ask.For("one").With("10.50.0.0/24"), default);
        Assert.Equal("", Cluster.Shell(net.Host, "ip link add other0 up type bridge && ip address add 10.50.0.1/24 dev other0"));
        await Waiting.UntilAsync("it is reported", () => !net.Options.Conditions.Current.IsEmpty);
        Assert.Contains("(network one) and other0 both have 10.50.0.0/24", Assert.Single(net.Options.Conditions.Current).Message);
        Assert.Equal("", Cluster.Shell(net.Host, "ip link delete other0"));
        await Waiting.UntilAsync("it is cleared", () => net.Options.Conditions.Current.IsEmpty);
    }

    [Fact]
    public async Task Name_server_that_does_not_start_is_reported_until_its_container_is_gone()
    {
        await using var net = await Topology.StartAsync();
        await net.Bridge.CreateAsync(Ask.For("one"), default);
        await net.Bridge.AttachToAsync("web", "one");
        using var web = net.Open("web");
        Assert.Equal("", Cluster.Shell(web, "ip address flush dev lo"));
        await net.RestartAsync();
        await Waiting.UntilAsync("it is reported", () => net.Options.Conditions.Current.Any(one => one.Topic == "name server"));
        await net.Bridge.DetachAsync("web", default);
        Assert.Empty(net.Options.Conditions.Current);
    }
}
