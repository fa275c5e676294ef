using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Swarm.Lab;
using Swarm.Lab.Containers;
using Swarm.Lab.Network;
using Swarm.Linux;

namespace Swarm.EndToEnd;

/// <summary>Checks what the faults of containers look like from a socket (docs/reference/faults.md).</summary>
public sealed class PeerViewTests(PeerViewTests.Peers peers) : IClassFixture<PeerViewTests.Peers>, IDisposable
{
    private const int Port = 80;
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _limit = new(TimeSpan.FromSeconds(30));
    private readonly Stack<IDisposable> _opened = [];
    private Socket? _listener;

    public static TheoryData<string> Ways => ["overlay", "mesh", "mesh of its node", "host port"];

    public void Dispose()
    {
        // A process that another test is starting has a copy of the descriptor, which would keep the port in use.
        _listener?.Shutdown(SocketShutdown.Both);
        _opened.ToList().ForEach(one => one.Dispose());
        _limit.Dispose();
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Delays_add_up_on_open_and_new_connections(string way)
    {
        var listener = Listen();
        var earlier = await ConnectAsync(way, listener);
        Degrade(new LinkQuality { Delay = Delay });
        Degrade(new LinkQuality { Delay = Delay });
        foreach (var (client, server) in new[] { earlier, await ConnectAsync(way, listener) })
        {
            Assert.InRange(await TransferAsync(server, client, 30_000), 2 * Delay, TimeSpan.MaxValue);
        }
    }

    [Fact]
    public async Task Rate_limits_the_answers_to_a_published_port()
    {
        Degrade(new LinkQuality { Rate = 8_000_000 });
        var (client, server) = await ConnectAsync("mesh", Listen());
        Assert.InRange(await TransferAsync(server, client, 500_000), TimeSpan.FromSeconds(0.5), TimeSpan.MaxValue);
    }

    [Fact]
    public async Task Delayed_datagram_returns_through_the_node_that_was_asked()
    {
        Degrade(new LinkQuality { Delay = Delay });
        var (client, server) = (Open(peers.Lab.OutsideNamespace, SocketType.Dgram), Open(NetworkOf(peers.Server), SocketType.Dgram));
        server.Bind(new IPEndPoint(IPAddress.Any, Port));
        client.Connect(peers.Lab.Address("m1"), 8080);
        client.Send([1]);
        var request = await server.ReceiveFromAsync(new byte[1], server.LocalEndPoint!, _limit.Token);

        var watch = Stopwatch.StartNew();
        server.SendTo([1], request.RemoteEndPoint);
        await client.ReceiveAsync(new byte[1], _limit.Token);
        Assert.InRange(watch.Elapsed, Delay, TimeSpan.MaxValue);
    }

    [Fact]
    public async Task Lost_packets_are_sent_again_and_fail_no_call()
    {
        var (client, server) = await ConnectAsync("mesh", Listen());
        using (var link = ContainerLink.Open(peers.Server, new LinkQuality { Loss = 1 }, null, TimeProvider.System))
        {
            server.Send([1]);
            await RepeatedAsync(link.CountPackets);
            Assert.False(client.Poll(TimeSpan.Zero, SelectMode.SelectRead));
        }

        Assert.Equal(1, await client.ReceiveAsync(new byte[1], _limit.Token));
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Refusing_port_resets_a_caller_when_it_sends(string way)
    {
        var listener = Listen();
        var (client, _) = await ConnectAsync(way, listener);
        await WithRulesAsync(peers.Server, ContainerFirewall.Refuse(Port, []), async _ =>
        {
            Assert.Equal(SocketError.ConnectionRefused, await ErrorAsync(() => ConnectAsync(way, listener)));
            client.Send([1]);
            await ResetAsync(client);
        });
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public Task Request_arrives_and_its_lost_answer_is_a_reset(string way) =>
        WithRulesAsync(peers.Server, ContainerFirewall.LoseAnswers(1, []), async _ =>
        {
            var (client, server) = await ConnectAsync(way, Listen());
            await TransferAsync(client, server, 1);
            server.Send([1]);
            await ResetAsync(client);
        });

    [Fact]
    public async Task Cut_fails_no_call_and_its_connections_continue_afterwards()
    {
        var (client, server) = await ConnectAsync("overlay", Listen());
        await WithRulesAsync(peers.Client, ContainerFirewall.Cut([$"{peers.Service}"]), async firewall =>
        {
            client.Send([1]);
            await RepeatedAsync(firewall.CountPackets);
            Assert.False(server.Poll(TimeSpan.Zero, SelectMode.SelectRead));

            var datagrams = Open(NetworkOf(peers.Client), SocketType.Dgram);
            datagrams.Connect(peers.Service, Port);
            Assert.Equal((1, 1), (datagrams.Send([1]), datagrams.Send([1])));
        });
        Assert.Equal(1, await server.ReceiveAsync(new byte[1], _limit.Token));
    }

    [Fact]
    public Task Question_for_a_hidden_name_is_sent_and_gets_no_answer() =>
        WithRulesAsync(peers.Client, ContainerFirewall.HideName("server"), async firewall =>
        {
            var socket = Open(NetworkOf(peers.Client), SocketType.Dgram);
            socket.Connect(IPAddress.Parse("127.0.0.11"), 53);
            socket.Send([0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 6, .. "server"u8, 0, 0, 1, 0, 1]);
            socket.Send([0, 2, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 6, .. "client"u8, 0, 0, 1, 0, 1]);
            var answer = new byte[512];
            await socket.ReceiveAsync(answer, _limit.Token);
            Assert.Equal((2, 1L, 0), ((int)answer[1], firewall.CountPackets(), socket.Available));
        });

    private static string NetworkOf(int pid) => $"/proc/{pid}/ns/net";

    private static Task<string> RepeatedAsync(Func<long> packets) =>
        Waiting.UntilAsync("TCP repeats its packet", () => Task.FromResult(packets() > 1 ? "" : null), () => $"{packets()} packets");

    private static async Task<SocketError> ErrorAsync(Func<Task> call) => (await Assert.ThrowsAsync<SocketException>(call)).SocketErrorCode;

    private static async Task WithRulesAsync(int pid, string rules, Func<ContainerFirewall, Task> check)
    {
        using var firewall = ContainerFirewall.Open(pid);
        await firewall.SetAsync(rules, default);
        try
        {
            await check(firewall);
        }
        finally
        {
            await firewall.ClearAsync(default);
        }
    }

    private async Task ResetAsync(Socket socket) =>
        Assert.Equal(SocketError.ConnectionReset, await ErrorAsync(() => socket.ReceiveAsync(new byte[1], _limit.Token).AsTask()));

    private void Degrade(LinkQuality quality) => _opened.Push(ContainerLink.Open(peers.Server, quality, null, TimeProvider.System));

    private async Task<TimeSpan> TransferAsync(Socket from, Socket to, int bytes)
    {
        await using var stream = new NetworkStream(to);
        var watch = Stopwatch.StartNew();
        await Task.WhenAll(
            from.SendAsync(new byte[bytes], _limit.Token).AsTask(),
            stream.ReadExactlyAsync(new byte[bytes], _limit.Token).AsTask()
        );
        return watch.Elapsed;
    }

    private Socket Open(string network, SocketType type = SocketType.Stream)
    {
        using var space = NetworkNamespace.Open(network);
        var socket = space.Run(() =>
            new Socket(AddressFamily.InterNetwork, type, type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp)
        );
        _opened.Push(socket);
        return socket;
    }

    private Socket Listen()
    {
        var listener = Open(NetworkOf(peers.Server));
        listener.Bind(new IPEndPoint(IPAddress.Any, Port));
        listener.Listen();
        _listener = listener;
        return listener;
    }

    private async Task<(Socket Client, Socket Server)> ConnectAsync(string way, Socket listener)
    {
        var client = Open(way == "overlay" ? NetworkOf(peers.Client) : peers.Lab.OutsideNamespace);
        var (address, port) = way switch
        {
            "overlay" => (peers.Service, Port),
            "mesh" => (peers.Lab.Address("m1"), 8080),
            "mesh of its node" => (peers.Lab.Address("w1"), 8080),
            _ => (peers.Lab.Address("w1"), 8081),
        };
        await client.ConnectAsync(address, port, _limit.Token);
        var server = await listener.AcceptAsync(_limit.Token);
        _opened.Push(server);
        return (client, server);
    }

    /// <summary>Two idle tasks on two nodes. The tests open their sockets in the networks of these tasks.</summary>
    public sealed class Peers : SharedFixture
    {
        private TemporaryLab _test = null!;

        internal Swarm.Lab.Lab Lab => _test.Lab;

        internal int Server { get; private set; }

        internal int Client { get; private set; }

        /// <summary>The virtual address of the server.</summary>
        internal IPAddress Service { get; private set; } = null!;

        protected override async ValueTask StartAsync()
        {
            _test = await TemporaryLab.StartAsync(options => options with { Workers = 1 });
            await SwarmAsync("m1", "network create -d overlay --subnet 10.9.0.0/24 inner");
            Server = await StartAsync("w1", "--name server -p 8080:80 -p 8080:80/udp -p mode=host,published=8081,target=80");
            Client = await StartAsync("m1", "--name client");
            var addresses = await SwarmAsync("m1", "service inspect -f {{range(.Endpoint.VirtualIPs)}}{{.Addr}}/{{end}} server");
            Service = IPAddress.Parse(addresses.Split('/').Single(part => part.StartsWith("10.9.", StringComparison.Ordinal)));
        }

        public override ValueTask DisposeAsync() => _test?.DisposeAsync() ?? ValueTask.CompletedTask;

        private async Task<int> StartAsync(string node, string options)
        {
            await SwarmAsync(
                "m1",
                $"service create --no-resolve-image --network inner --constraint node.hostname=={node} {options} busybox sleep 1d"
            );
            var pid = await SwarmAsync(node, "inspect -f {{.State.Pid}} " + await SwarmAsync(node, "ps -q"));
            return int.Parse(pid, CultureInfo.InvariantCulture);
        }

        private async Task<string> SwarmAsync(string node, string command)
        {
            var result = await Shell.RunAsync(LabFixture.Binary, command.Split(' '), ("DOCKER_HOST", Lab.Paths(node).DockerHost));
            Assert.True(result.ExitCode == 0, $"swarm {command}: {result}");
            return result.Output;
        }
    }
}
