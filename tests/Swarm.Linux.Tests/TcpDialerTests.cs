using System.Net;
using System.Net.Sockets;

namespace Swarm.Linux.Tests;

public sealed class TcpDialerTests : IDisposable
{
    private static readonly IPAddress Open = IPAddress.Parse("127.0.77.1"),
        Silent = IPAddress.Parse("127.0.77.2"),
        Closed = IPAddress.Parse("127.0.77.3");

    private readonly TcpListener _open = new(Open, 0);
    private readonly TcpListener _silent;
    private readonly TcpClient _queued = new();
    private readonly int _port;

    /// <summary>A listener whose queue is full drops further attempts without an answer.</summary>
    public TcpDialerTests()
    {
        _open.Start();
        _port = ((IPEndPoint)_open.LocalEndpoint).Port;
        _silent = new TcpListener(Silent, _port);
        _silent.Start(backlog: 0);
        _queued.Connect(Silent, _port);
    }

    public void Dispose()
    {
        _queued.Dispose();
        _silent.Dispose();
        _open.Dispose();
    }

    [Fact]
    public async Task Silent_and_closed_addresses_do_not_hide_an_open_one()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var socket = await TcpDialer.ConnectAsync([Silent, Closed, Silent, Open], _port, limit.Token);
        Assert.Equal(new IPEndPoint(Open, _port), socket.RemoteEndPoint);
    }

    [Fact]
    public async Task Connection_that_is_reset_at_once_fails_like_any_other_request()
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, ConnectCallback = OpenAndResetAsync });

        await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync($"http://{Open}:{_port}/"));

        async ValueTask<Stream> OpenAndResetAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
        {
            var stream = (NetworkStream)await TcpDialer.OpenAsync(context, cancellation);
            (await _open.AcceptSocketAsync(cancellation)).Close(timeout: 0);
            stream.Socket.Poll(TimeSpan.FromSeconds(30), SelectMode.SelectRead);
            return stream;
        }
    }

    [Fact]
    public async Task Failure_is_that_of_the_last_address_or_the_callers_cancellation()
    {
        var refused = await Assert.ThrowsAsync<SocketException>(() => TcpDialer.ConnectAsync([Closed, Closed], _port, default));
        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);

        using var stop = new CancellationTokenSource();
        var waiting = TcpDialer.ConnectAsync([Silent, Closed], _port, stop.Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }
}
