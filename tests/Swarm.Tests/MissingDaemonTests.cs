using System.Net.Sockets;
using Swarm.Api.Client;
using Swarm.Commands.Labs;
using Swarm.Lab.State;
using Swarm.Lab.Tests;

namespace Swarm.Tests;

public sealed class MissingDaemonTests : IDisposable
{
    private readonly TemporaryHost _folders = new();

    public void Dispose() => _folders.Dispose();

    [Theory]
    [InlineData(EngineEndpoint.Default)]
    [InlineData(LabContext.NoLab)]
    public void Advice_names_the_running_lab_or_the_command_that_starts_one(string endpoint)
    {
        Assert.EndsWith("eval \"$(swarm lab up)\"", Advice(endpoint), StringComparison.Ordinal);

        using var daemon = Listen("m1");
        Assert.EndsWith("eval \"$(swarm lab use demo)\"", Advice(endpoint), StringComparison.Ordinal);
    }

    [Fact]
    public void Advice_for_a_node_depends_on_what_is_left_of_its_lab()
    {
        var endpoint = _folders.Host.Paths("demo", "m1").DockerHost;
        Assert.StartsWith("Lab demo no longer exists. Start a lab", Advice(endpoint), StringComparison.Ordinal);

        new LabStore(_folders.Host).Save(Records.Lab());
        Assert.Equal("Lab demo is not running. Start it with: swarm lab start demo", Advice(endpoint));

        using var other = Listen("m2");
        Assert.Equal("Node m1 of lab demo is not running. Start it with: swarm lab restart m1 --lab demo", Advice(endpoint));

        using var own = Listen("m1");
        Assert.Null(Advice(endpoint));
    }

    [Theory]
    [InlineData("tcp://192.0.2.1:2375")]
    [InlineData("ssh://root@web1/run/swarm/swarm.sock")]
    [InlineData("unix:///nonexistent")]
    public void Other_addresses_get_no_advice(string endpoint)
    {
        using var daemon = Listen("m1");
        Assert.Null(Advice(endpoint));
    }

    private string? Advice(string endpoint) => MissingDaemon.Advice([_folders.Host], endpoint);

    private Socket Listen(string node)
    {
        var paths = _folders.Host.Paths("demo", node);
        Directory.CreateDirectory(paths.Run);
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(paths.Socket));
        socket.Listen();
        return socket;
    }
}
