using Swarm.Manager.Allocation;
using Swarm.Model;

namespace Swarm.Manager.Tests.Allocation;

public sealed class DefaultSubnetsTests
{
    [Theory]
    [InlineData("10.0.0.0/8", "192.168.1.0/24", "10.255.224.0/19", "10.0.1.0/24")]
    [InlineData("10.0.0.0/8", "10.0.0.0/16", "10.255.224.0/19", "10.1.0.0/24")]
    [InlineData("10.0.0.0/8", "10.255.255.0/24", "10.255.192.0/19", "10.0.1.0/24")]
    [InlineData("10.0.0.0/8", "10.0.0.0/8", "198.19.224.0/19", "198.18.1.0/24")]
    [InlineData("10.0.0.0/8", "no subnet", "10.255.224.0/19", "10.0.1.0/24")]
    [InlineData("10.20.0.0/16", "10.0.0.0/8", "10.20.0.0/19", "10.20.0.0/24")]
    [InlineData("10.20.0.0/22", "10.20.0.0/24", "10.20.1.0/24", "10.20.1.0/24")]
    public void First_choice_avoids_the_networks_of_nodes(string pool, string ofNode, string ingress, string other)
    {
        var cluster = new Cluster { DefaultAddressPool = [pool] };
        Assert.Equal(ingress, DefaultSubnets.Of(cluster, [ofNode], isIngress: true).First().ToString());
        Assert.Equal(other, DefaultSubnets.Of(cluster, [ofNode], isIngress: false).First().ToString());
    }
}
