using Swarm.Api.Client;

namespace Swarm.Client.Tests;

public sealed class EngineEndpointTests
{
    [Fact]
    public void Unix_socket_is_parsed() => Assert.Equal("/run/swarm/x.sock", EngineEndpoint.Parse("unix:///run/swarm/x.sock").SocketPath);

    [Theory]
    [InlineData("tcp://10.0.0.1:2376", "10.0.0.1", 2376)]
    [InlineData("tcp://node", "node", 2375)]
    [InlineData("tcp://node:80", "node", 80)]
    [InlineData("http://[::1]:9/", "[::1]", 9)]
    public void Host_and_port_are_parsed(string text, string host, int port)
    {
        var endpoint = EngineEndpoint.Parse(text);
        Assert.Equal((null, host, port), (endpoint.SocketPath, endpoint.Host, endpoint.Port));
    }

    [Theory]
    [InlineData("")]
    [InlineData("unix://")]
    [InlineData("unix://relative")]
    [InlineData("node:2375")]
    [InlineData("npipe://x")]
    [InlineData("tcp://")]
    [InlineData("tcp://node:1/path")]
    public void Unsupported_address_is_rejected(string text) => Assert.Throws<FormatException>(() => EngineEndpoint.Parse(text));

    [Theory]
    [InlineData("127.0.0.1:2375", "tcp://127.0.0.1:2375")]
    [InlineData(":1", "tcp://localhost:1")]
    [InlineData("tcp://:1", "tcp://localhost:1")]
    [InlineData("tcp://", "tcp://localhost:2375")]
    [InlineData("node", "tcp://node:2375")]
    [InlineData("[::1]", "tcp://[::1]:2375")]
    [InlineData(" tcp://node:1 ", "tcp://node:1")]
    [InlineData("unix://", "unix:///default")]
    [InlineData("ssh://node", "ssh://node")]
    public void Short_forms_are_completed(string text, string whole) =>
        Assert.Equal(whole, EngineEndpoint.Complete(text, "unix:///default", isTls: false));

    [Theory]
    [InlineData("ssh://Prod1", "Prod1")]
    [InlineData("ssh://Ann@Prod1:2222/run/x.sock", "Prod1")]
    public void Host_of_ssh_keeps_its_capitals(string text, string host) => Assert.Equal(host, EngineEndpoint.Parse(text).Host);

    [Theory]
    [InlineData("ssh://bob:SECRET@node")]
    [InlineData("ssh://bob:SECRET/1@node")]
    [InlineData("ftp://bob:SECRET@node")]
    public void Error_does_not_repeat_a_password(string text) =>
        Assert.Contains("://bob:xxxxx@node'", Assert.Throws<FormatException>(() => EngineEndpoint.Parse(text)).Message);
}
