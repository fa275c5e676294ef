using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using static Swarm.Proxy.Tests.ProxyRig;

namespace Swarm.Proxy.Tests;

/// <summary>A client that takes more than the proxy's memory loses connections, and the others keep theirs.</summary>
public sealed class StrangerTests
{
    private const int Memory = 4 << 20,
        Connections = 120;

    /// <param name="fitting">Number of such connections that fit into the memory, at most.</param>
    [Theory]
    [InlineData("", 85)]
    [InlineData("GET / HTTP/1.1\r\nHost: sh", 85)]
    [InlineData("GET / HTTP/1.1\r\nHEADERS", 33)]
    [InlineData("GET /large HTTP/1.1\r\nHost: shop.test\r\nConnection: close\r\n\r\n", 28)]
    [InlineData("POST /slow HTTP/1.1\r\nHost: shop.test\r\nContent-Length: 999999999\r\n\r\n", 28)]
    public async Task Visitor_keeps_its_connection_during_a_flood(string request, int fitting)
    {
        await using var rig = new ProxyRig(TimeProvider.System, memory: Memory);
        await rig.ServeAsync(SiteOf("shop", "http://shop.test"));
        var large = new byte[16 << 20];
        await rig.StartTaskAsync("shop.1", context => context.Request.Path.Value switch
            {
                "/large" => context.Response.Body.WriteAsync(large, context.RequestAborted).AsTask(),
                "/slow" => Task.Delay(Timeout.Infinite, context.RequestAborted),
                _ => context.Response.WriteAsync("served"),
            });
        await using var visitor = await rig.ConnectAsync(HttpPort);
        var stranger = NextAddress();
        List<NetworkStream> flood = [];
        for (var i = 0; i < Connections; i++)
        {
            flood.Add(await rig.ConnectAsync(HttpPort, stranger));
            await flood[^1]
                .WriteAsync(Encoding.ASCII.GetBytes(request.Replace("HEADERS", string.Concat(Enumerable.Repeat("a:b\r\n", 900)))));
        }

        await UntilAsync(() => flood.Count(IsOpen) <= fitting, () => $"{flood.Count(IsOpen)} connections are open");
        await visitor.WriteAsync("GET / HTTP/1.0\r\nHost: shop.test\r\n\r\n"u8.ToArray());
        Assert.EndsWith("served", await new StreamReader(visitor).ReadToEndAsync());
        flood.ForEach(connection => connection.Dispose());
    }

    [Fact]
    public async Task Connections_of_a_balancer_count_before_they_name_a_client()
    {
        await using var rig = new ProxyRig(TimeProvider.System, memory: Memory);
        var balancer = NextAddress();
        await rig.ApplyAsync(ConfigurationOf(SiteOf("shop", "http://shop.test")) with { TrustedProxies = [$"{balancer}/32"] });
        List<NetworkStream> flood = [];
        for (var i = 0; i < Connections; i++)
        {
            flood.Add(await rig.ConnectAsync(HttpPort, balancer));
        }

        await UntilAsync(() => flood.Count(IsOpen) <= 85, () => $"{flood.Count(IsOpen)} connections are open");
        flood.ForEach(connection => connection.Dispose());
    }

    /// <summary>The first byte of TCP_INFO (tcp(7)) is the state, which is 1 for an established connection.</summary>
    private static bool IsOpen(NetworkStream connection)
    {
        var state = new byte[1];
        connection.Socket.GetRawSocketOption((int)ProtocolType.Tcp, 11, state);
        return state is [1];
    }
}
