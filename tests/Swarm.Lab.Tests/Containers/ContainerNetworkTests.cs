using System.Net;
using Swarm.Lab.Containers;
using Swarm.Networking.Netlink;

namespace Swarm.Lab.Tests.Containers;

public sealed class ContainerNetworkTests
{
    private static readonly Route[] Routes =
    [
        new(null, IPAddress.Parse("172.18.0.1"), 3),
        new(IPNetwork.Parse("10.0.1.0/24"), null, 2),
        new(IPNetwork.Parse("172.18.0.0/16"), null, 3),
        new(IPNetwork.Parse("fd00::/64"), null, 2),
    ];

    private static readonly LinkAddress[] Addresses =
    [
        new(2, IPAddress.Parse("10.0.1.5"), 24),
        new(2, IPAddress.Parse("fd00::5"), 64),
        new(3, IPAddress.Parse("172.18.0.7"), 16),
    ];

    [Fact]
    public void All_ipv4_routes_are_detoured_with_the_source_that_they_had() =>
        Assert.Equal(
            ["10.0.1.0/24 10.0.1.5", "172.18.0.0/16 172.18.0.7", "0.0.0.0/0 172.18.0.7"],
            ContainerLink.Detours(Routes, Addresses, to: null).Select(d => $"{d.Destination} {d.Source}")
        );

    [Fact]
    public void Detour_to_one_address_uses_the_closest_route() =>
        Assert.Equal(
            ["10.0.1.9/32 10.0.1.5", "8.8.8.8/32 172.18.0.7"],
            ContainerLink
                .Detours(Routes, Addresses, [IPAddress.Parse("10.0.1.9"), IPAddress.Parse("8.8.8.8")])
                .Select(d => $"{d.Destination} {d.Source}")
        );

    [Fact]
    public void Hidden_name_is_compared_as_it_is_in_a_question()
    {
        Assert.Contains(" @th,160,24 0x026462 counter ", ContainerFirewall.HideName("db"), StringComparison.Ordinal);

        // One comparison takes 16 bytes.
        Assert.Contains(
            " @th,160,128 0x126f72646572732d6461746162617365 @th,288,56 0x2d6d61036c616e counter ",
            ContainerFirewall.HideName("orders-database-ma.lan"),
            StringComparison.Ordinal
        );
    }
}
