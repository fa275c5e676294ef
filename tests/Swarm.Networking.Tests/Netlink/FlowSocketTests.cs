using System.Net;
using System.Net.Sockets;
using Swarm.Linux;
using Swarm.Networking.Netlink;
using Swarm.Networking.Nftables;

namespace Swarm.Networking.Tests.Netlink;

/// <summary>Deletes tracked connections on the loopback link of a namespace.</summary>
public sealed class FlowSocketTests : IAsyncLifetime
{
    private static readonly IPAddress First = IPAddress.Parse("127.0.0.1"),
        Second = IPAddress.Parse("127.0.0.2");

    private readonly Namespaces _namespaces = new();
    private readonly NetworkNamespace _ns;
    private readonly FlowSocket _flows;
    private readonly TcpListener _listener;

    public FlowSocketTests()
    {
        _ns = _namespaces.Add("a");
        _flows = FlowSocket.In(_ns);
        _listener = _ns.Run(() => new TcpListener(IPAddress.Any, 0));
    }

    public async ValueTask InitializeAsync()
    {
        using var route = RouteSocket.In(_ns);
        route.SetUp("lo");
        await NftOneShot.ApplyAsync(
            _ns,
            "table ip t { chain c { type filter hook input priority 0; ct state established accept; }; }\n",
            CancellationToken.None
        );
        _listener.Start();
    }

    public ValueTask DisposeAsync()
    {
        _listener.Dispose();
        _flows.Dispose();
        _namespaces.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// A new flow on the same port may have the identifier of a closed one, and would be deleted with it.
    /// </summary>
    [Fact]
    public async Task Open_connections_are_deleted_and_closed_ones_are_kept()
    {
        using var open = await ConnectAsync(First);
        using (var closed = await ConnectAsync(First))
        {
            closed.Server.Close();
        }

        await Waiting.UntilAsync("one connection is closed", () => OpenFlows().Count == 1);
        Assert.Equal(2, _flows.Count());
        Assert.Equal(1, _flows.Delete(_ => true));
        Assert.Equal(1, _flows.Count());
    }

    /// <summary>Few addresses are deleted by a filter in the kernel, many by listing all flows.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public async Task Connections_answered_by_an_address_are_deleted(int others)
    {
        using var first = await ConnectAsync(First);
        using var second = await ConnectAsync(Second);
        _flows.DeleteAnsweredBy(
            Enumerable.Range(1, others).Select(number => new IPAddress([127, 0, 1, (byte)number])).Append(Second).ToHashSet()
        );
        Assert.Equal([First], OpenFlows());
        _flows.DeleteAnsweredBy(new HashSet<IPAddress>());
        Assert.Equal([First], OpenFlows());
    }

    [Fact]
    public async Task Only_flows_of_the_named_IPv6_address_are_deleted()
    {
        IPAddress[] addresses = [IPAddress.Parse("fd00::1"), IPAddress.Parse("fd00::2")];
        await NftOneShot.ApplyAsync(
            _ns,
            "table ip6 t { chain c { type filter hook input priority 0; ct state new; }; }\n",
            CancellationToken.None
        );
        using var route = RouteSocket.In(_ns);
        using var sender = _ns.Run(() => new Socket(AddressFamily.InterNetworkV6, SocketType.Dgram, ProtocolType.Udp));
        foreach (var address in addresses)
        {
            route.AddAddress("lo", address, 128);
            await Waiting.UntilAsync("the flow is tracked", () => Send(address));
        }

        _flows.DeleteAnsweredBy(new HashSet<IPAddress> { addresses[0] });
        Assert.Equal([addresses[1]], OpenFlows());

        // The kernel adds the route to a new address a moment later.
        bool Send(IPAddress to) => Record.Exception(() => sender.SendTo([1], new IPEndPoint(to, 9))) is null && OpenFlows().Contains(to);
    }

    private List<IPAddress> OpenFlows()
    {
        var open = new List<IPAddress>();
        _flows.Delete(flow =>
        {
            open.Add(flow.AnsweredBy);
            return false;
        });
        return open;
    }

    private async Task<Pair> ConnectAsync(IPAddress address)
    {
        var client = _ns.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        await client.ConnectAsync(address, ((IPEndPoint)_listener.LocalEndpoint).Port);
        return new Pair(client, await _listener.AcceptSocketAsync());
    }

    private sealed record Pair(Socket Client, Socket Server) : IDisposable
    {
        public void Dispose()
        {
            Client.Dispose();
            Server.Dispose();
        }
    }
}
