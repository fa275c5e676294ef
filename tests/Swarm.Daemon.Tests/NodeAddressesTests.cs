using Swarm.Daemon.State;
using Swarm.Images;

namespace Swarm.Daemon.Tests;

/// <summary>Tests the address for overlay traffic that `--data-path-addr` requests.</summary>
public sealed class NodeAddressesTests
{
    [Theory]
    [InlineData("0.0.0.0", "data path address must be a non-zero IP address or network interface (without a port number)")]
    [InlineData("::", "data path address must be a non-zero IP address or network interface (without a port number)")]
    [InlineData("nosuch0", "interface nosuch0 not found")]
    public void Data_path_that_nodes_cannot_reach_is_refused(string requested, string message)
    {
        var refusal = Assert.Throws<EngineException>(() => NodeAddresses.CheckDataPath(requested));
        Assert.Equal((400, message), (refusal.Status, refusal.Message));
    }

    [Theory]
    [InlineData("")]
    [InlineData("192.0.2.1")]
    [InlineData("2001:db8::1")]
    [InlineData("lo")]
    public void Other_data_path_is_accepted(string requested) => NodeAddresses.CheckDataPath(requested);

    [Fact]
    public void Data_path_on_an_interface_that_is_gone_uses_the_advertised_address() => Assert.Equal("", NodeAddresses.DataPath("nosuch0"));
}
