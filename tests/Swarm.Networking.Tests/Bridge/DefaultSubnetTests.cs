using System.Net;
using Swarm.Networking.Ipam;

namespace Swarm.Networking.Tests.Bridge;

/// <summary>
/// The subnet of the default bridge, with an existing link and dockerd's --bip, --fixed-cidr and --bridge.
/// </summary>
public sealed class DefaultSubnetTests
{
    [Theory]
    [InlineData(null, "192.168.176.0/24", false, "192.168.176.0/24", "192.168.176.1", "192.168.176.0/24")]
    [InlineData("192.168.176.88/24", null, false, "192.168.176.0/24", "192.168.176.88", null)]
    [InlineData("192.168.176.88/20", "192.168.176.0/24", false, "192.168.176.0/20", "192.168.176.88", "192.168.176.0/24")]
    [InlineData("192.168.176.88/24", "192.168.176.0/20", false, "192.168.176.0/20", "192.168.176.88", "192.168.176.0/20")]
    [InlineData("192.168.176.88/24", "192.168.177.0/24", false, "192.168.177.0/24", "192.168.177.1", "192.168.177.0/24")]
    [InlineData("192.168.160.88/20", "192.168.176.0/24", true, "192.168.160.0/20", "192.168.160.88", null)]
    public async Task Default_bridge_takes_its_subnet_from_the_options_and_its_present_address(
        string? before,
        string? fixedCidr,
        bool linkIsGiven,
        string subnet,
        string gateway,
        string? range
    )
    {
        await using var net = await Topology.StartAsync(options =>
            options with
            {
                Address = before is null ? null : InterfaceAddress.Parse(before),
            }
        );
        if (before is null)
        {
            await net.Bridge.TeardownAsync(default);
        }

        net.Options = net.Options with
        {
            Address = null,
            FixedCidr = fixedCidr is null ? null : IPNetwork.Parse(fixedCidr),
            IsBridgeUserManaged = linkIsGiven,
        };
        await net.RestartAsync();
        var pool = net.Bridge.Records.Values.Single(record => record.Name == "bridge").Pools[0];
        Assert.Equal((subnet, gateway, range), (pool.Subnet.ToString(), pool.Gateway!.ToString(), pool.Range?.ToString()));
    }
}
