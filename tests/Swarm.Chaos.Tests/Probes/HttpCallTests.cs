using System.Net;
using System.Net.Sockets;
using Swarm.Chaos.Probes;

namespace Swarm.Chaos.Tests.Probes;

public sealed class HttpCallTests
{
    [Theory]
    [InlineData("GET", null, false)]
    [InlineData("GET", null, true)]
    [InlineData("HEAD", null, false)]
    [InlineData("POST", null, false)]
    [InlineData("POST", "text", false)]
    public async Task Request_that_the_server_drops_is_sent_once(string method, string? body, bool needsText)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        List<Task> dropped = [];
        using var call = new HttpCall(
            async (_, _, cancellation) =>
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(listener.LocalEndpoint, cancellation);
                dropped.Add(DropAsync(await listener.AcceptSocketAsync(cancellation)));
                return socket;
            }
        );
        var options = HttpOptions.Get with { Method = method, Body = body };

        await Assert.ThrowsAsync<HttpRequestException>(() => call.SendAsync(new Uri("http://web/"), options, needsText, default));

        await Assert.Single(dropped);
    }

    private static async Task DropAsync(Socket connection)
    {
        using (connection)
        {
            await connection.ReceiveAsync(new byte[4096]);
        }
    }
}
