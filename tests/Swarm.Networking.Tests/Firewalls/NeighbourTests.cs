using Swarm.Linux;
using Swarm.Networking.Tests.Overlay;
using static Swarm.Networking.Tests.Firewalls.Shop;

namespace Swarm.Networking.Tests.Firewalls;

/// <summary>What a machine beside a node can do through it.</summary>
public sealed class NeighbourTests
{
    private const string Behind = "172.31.9.2";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Node_routes_for_a_neighbour_only_if_its_owner_had_turned_forwarding_on(bool byOwner)
    {
        await using var topology = await Topology.StartAsync();
        using var namespaces = new Namespaces();
        await topology.StopAsync();
        Directory.Delete(topology.Options.RunFolder, recursive: true);
        Must(topology.Host, $"sysctl -qw net.ipv4.ip_forward={(byOwner ? 1 : 0)}");
        await topology.RestartAsync();
        await topology.RestartAsync();
        var database = Plug(topology, namespaces, "private");

        Assert.Equal(byOwner, Reaches(topology.Outside, Behind));

        // A machine on the bridge of another program may still leave.
        Must(topology.Host, "ip link add virbr0 type bridge && ip link set private master virbr0 && ip address flush private");
        Must(topology.Host, "ip address add 172.31.9.1/24 dev virbr0 && ip link set virbr0 up");
        Must(database, "ip neighbour flush all");
        Assert.True(Reaches(database, Topology.OutsideAddress));
        Assert.Equal(byOwner, Reaches(topology.Outside, Behind));
    }

    [Fact]
    public async Task Overlay_networks_accept_no_packet_of_a_stranger_or_of_a_container()
    {
        await using var net = await StartAsync();
        await net.RunAsync("h1", "curious");
        using var task = net.Open("h2", "web-1");
        using var container = net.Open("h1", "curious");
        using var tap = new WireTap(task);

        Send(net.Client, "stranger");
        Send(container, "container");
        Send(net.Hosts["h1"], "member");

        var seen = "";
        await Waiting.UntilAsync("the member's frame arrives", () =>
            (seen += string.Concat(tap.Take().Select(System.Text.Encoding.Latin1.GetString))).Contains("member")
        );
        Assert.DoesNotContain("stranger", seen);
        Assert.DoesNotContain("container", seen);

        // VXLAN with the identifier 4097, and a broadcast frame.
        static void Send(NetworkNamespace from, string text)
        {
            using var socket = from.Run(() => new System.Net.Sockets.UdpClient());
            var headers = Convert.FromHexString("0800000000100100" + "ffffffffffff" + "020000000001" + "88b5");
            socket.Send([.. headers, .. System.Text.Encoding.ASCII.GetBytes(text)], "192.0.2.2", 4789);
        }
    }

    private static NetworkNamespace Plug(Topology topology, Namespaces namespaces, string link)
    {
        var machine = namespaces.Add(link);
        Must(topology.Host, $"ip link add {link} type veth peer name eth0 netns {machine.Path} && ip link set {link} up");
        Must(topology.Host, $"ip address add 172.31.9.1/24 dev {link}");
        Must(machine, $"ip address add {Behind}/24 dev eth0 && ip link set eth0 up && ip route add default via 172.31.9.1");
        Must(topology.Outside, $"ip route add {Behind} via {Topology.HostAddress}");
        return machine;
    }

    private static bool Reaches(NetworkNamespace from, string address) =>
        Cluster.Shell(from, $"ping -c1 -W2 {address}").Contains("1 received");
}
