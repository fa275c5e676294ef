using System.Net;
using Swarm.Linux;
using Swarm.Networking.Ports;

namespace Swarm.Networking.Tests.Ports;

public sealed class PortSocketTests : IDisposable
{
    private readonly Namespaces _namespaces = new();

    public void Dispose() => _namespaces.Dispose();

    [Theory]
    [InlineData("tcp")]
    [InlineData("udp")]
    public void Released_port_is_free_although_a_child_had_a_copy_of_its_socket(string protocol)
    {
        var (host, endpoint) = (_namespaces.Add("host"), new IPEndPoint(IPAddress.Any, 4790));
        var socket = host.Run(() => PortSocket.Bind(protocol, endpoint, serves: false));
        var child = ChildProcess.Start("/bin/sleep", ["sleep", "0.3"], [], [new((int)socket.Handle, 0)], newSession: false);
        PortSocket.Release(socket);
        using var again = host.Run(() => PortSocket.Bind(protocol, endpoint, serves: false));
        Assert.Equal(endpoint, again.LocalEndPoint);
        ChildProcess.Wait(child);
    }
}
