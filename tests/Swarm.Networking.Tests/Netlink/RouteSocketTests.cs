using System.Net;
using System.Net.NetworkInformation;
using Swarm.Linux;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Tests.Netlink;

public sealed class RouteSocketTests : IDisposable
{
    private readonly Namespaces _namespaces = new();
    private readonly NetworkNamespace _ns;
    private readonly RouteSocket _route;

    public RouteSocketTests()
    {
        _ns = _namespaces.Add("host");
        _route = RouteSocket.In(_ns);
    }

    public void Dispose()
    {
        _route.Dispose();
        _namespaces.Dispose();
    }

    [Fact]
    public void Created_link_has_the_requested_properties()
    {
        var mac = PhysicalAddress.Parse("02:42:00:00:00:07");
        _route.AddBridge("swnet0", mac);
        _route.SetMtu("swnet0", 1400);
        _route.SetUp("swnet0");
        _route.AddVeth(new VethPair("swnetv", 0, 0, "swnetp", null), null);
        _route.SetMaster("swnetv", "swnet0");

        var bridge = _route.Links().Single(link => link.Name == "swnet0");
        Assert.Equal(("bridge", true, 1400, mac, 0), (bridge.Kind, bridge.IsUp, bridge.Mtu, bridge.Mac, bridge.MasterIndex));
        Assert.Equal(bridge.Index, _route.FindLink("swnetv")!.MasterIndex);
        _route.SetMaster("swnetv", null);
        Assert.Equal(0, _route.FindLink("swnetv")!.MasterIndex);
    }

    [Fact]
    public void Dummy_link_is_created_or_refused_with_the_kernels_message()
    {
        try
        {
            _route.AddDummy("swnetd");
            Assert.Equal("dummy", _route.FindLink("swnetd")!.Kind);
        }
        catch (NetlinkException error)
        {
            Assert.Equal("add dummy swnetd: Operation not supported (Unknown device type)", error.Message);
        }
    }

    [Fact]
    public void Link_is_renamed_and_deleted()
    {
        _route.AddVeth(new VethPair("swnetd", 0, 0, "swnetp", null), null);
        _route.SetDown("swnetd");
        _route.Rename("swnetd", "swnetr");

        Assert.Null(_route.FindLink("swnetd"));
        Assert.False(_route.FindLink("swnetr")!.IsUp);
        _route.DeleteLink("swnetr");
        Assert.Null(_route.FindLink("swnetr"));
        Assert.False(_route.TryDeleteLink("swnetr"));
    }

    [Fact]
    public void Veth_peer_is_created_in_the_other_namespace_with_its_mac()
    {
        var other = _namespaces.Add("other");
        using var there = RouteSocket.In(other);
        var mac = PhysicalAddress.Parse("02:42:0A:00:00:02");
        _route.AddBridge("swnet0");
        _route.AddVeth(new VethPair("swnetv", _route.FindLink("swnet0")!.Index, 1450, "eth0", mac), other);
        _route.SetHairpin("swnetv", true);

        var peer = there.FindLink("eth0")!;
        Assert.Equal(("veth", false, 1450, mac), (peer.Kind, peer.IsUp, peer.Mtu, peer.Mac));
        Assert.Equal(_route.FindLink("swnet0")!.Index, _route.FindLink("swnetv")!.MasterIndex);
        Assert.Equal("1", Sysfs(_ns, "/sys/class/net/swnetv/brport/hairpin_mode"));
    }

    [Theory]
    [InlineData("192.0.2.7", 24)]
    [InlineData("2001:db8::7", 64)]
    public void Address_is_added_and_deleted(string text, int prefix)
    {
        var address = IPAddress.Parse(text);
        _route.AddBridge("swnetd");
        _route.SetUp("swnetd");
        _route.AddAddress("swnetd", address, prefix);
        Assert.Contains(new LinkAddress(_route.FindLink("swnetd")!.Index, address, prefix), _route.Addresses());
        Assert.True(Assert.Throws<NetlinkException>(() => _route.AddAddress("swnetd", address, prefix)).AlreadyExists);
        _route.DeleteAddress("swnetd", address, prefix);
        Assert.DoesNotContain(address, _route.Addresses().Select(a => a.Address));
        Assert.True(Assert.Throws<NetlinkException>(() => _route.DeleteAddress("swnetd", address, prefix)).IsMissing);
    }

    [Fact]
    public void Routes_are_added_and_deleted()
    {
        _route.AddBridge("swnetd");
        _route.SetUp("swnetd");
        _route.AddAddress("swnetd", IPAddress.Parse("192.0.2.7"), 24);
        var index = _route.FindLink("swnetd")!.Index;
        var gateway = IPAddress.Parse("192.0.2.1");
        var far = IPNetwork.Parse("198.51.100.0/24");
        _route.AddRoute(null, gateway, 0);
        _route.AddRoute(far, null, "swnetd");

        Assert.Contains(new Route(null, gateway, index), _route.Routes());
        Assert.Contains(new Route(far, null, index), _route.Routes());
        _route.DeleteRoute(far, null, "swnetd");
        Assert.DoesNotContain(_route.Routes(), found => found.Destination == far);
        Assert.True(Assert.Throws<NetlinkException>(() => _route.DeleteRoute(far, null, "swnetd")).IsMissing);
    }

    [Fact]
    public void Error_names_the_request_and_the_kernels_answer()
    {
        _route.AddBridge("swnet0");
        var exists = Assert.Throws<NetlinkException>(() => _route.AddBridge("swnet0"));
        Assert.Equal("add bridge swnet0: File exists", exists.Message);
        var absent = Assert.Throws<NetlinkException>(() => _route.SetUp("swnet1"));
        Assert.Equal("set link swnet1 up: No such device", absent.Message);
        _route.AddBridge("swnetd");
        var invalid = Assert.Throws<NetlinkException>(() => _route.SetMtu("swnetd", 1 << 30));
        Assert.Contains("(", invalid.Message); // the kernel's explanation (NETLINK_EXT_ACK)
    }

    [Fact]
    public void Listing_many_links_is_complete()
    {
        const int links = 300; // do not fit into one datagram
        for (var i = 0; i < links; i++)
        {
            _route.AddBridge($"swnet{i}");
        }

        Assert.Equal(links, _route.Links().Count(link => link.Kind == "bridge"));
    }

    [Fact]
    public void Link_name_of_sixteen_bytes_is_refused() => Assert.Throws<ArgumentException>(() => _route.AddBridge("swnet-0123456789"));

    /// <summary>
    /// Reads a file of /sys in a new mount namespace, because /sys shows the network namespace that mounted it.
    /// </summary>
    private static string Sysfs(NetworkNamespace ns, string path)
    {
        using var process = ns.Start(
            new System.Diagnostics.ProcessStartInfo("unshare", ["-m", "sh", "-c", $"mount -t sysfs swnet /sys && cat {path}"])
            {
                RedirectStandardOutput = true,
            }
        );
        var text = process.StandardOutput.ReadToEnd().Trim();
        process.WaitForExit();
        return text;
    }
}
