using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Time.Testing;
using Swarm.Proxy.Http1;
using static Swarm.Proxy.Tests.ProxyRig;

namespace Swarm.Proxy.Tests;

/// <summary>What becomes of open requests when their task is gone, or closes an idle connection.</summary>
public sealed class GoneTaskTests : IAsyncLifetime
{
    private const string Url = "http://shop.test/";

    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource _arrived = new(),
        _finish = new();
    private readonly ProxyRig _rig;

    public GoneTaskTests() => _rig = new ProxyRig(_time);

    public async ValueTask InitializeAsync() => await _rig.ServeAsync(SiteOf("shop", Url));

    public async ValueTask DisposeAsync()
    {
        _finish.TrySetResult();
        await _rig.DisposeAsync();
    }

    [Theory]
    [InlineData("GET", HttpStatusCode.OK)]
    [InlineData("POST", HttpStatusCode.BadGateway)]
    public async Task Request_leaves_a_task_that_is_gone_however_long_it_has_waited(string method, HttpStatusCode expected)
    {
        await _rig.StartTaskAsync("shop.1", context => context.Request.Path == "/first" ? Task.CompletedTask : HangAsync(context));
        await _rig.Client.GetAsync(Url + "first");
        var response = _rig.Client.SendAsync(new HttpRequestMessage(new HttpMethod(method), Url));
        await _arrived.Task;
        await _rig.StartTaskAsync("shop.2");
        _time.Advance(TimeSpan.FromMinutes(5));

        _rig.Replace("shop.1");

        Assert.Equal(expected, (await response).StatusCode);
    }

    [Fact]
    public async Task Request_stays_with_a_task_that_keeps_its_connections_and_is_reported_until_it_ends()
    {
        await _rig.StartTaskAsync("shop.1", HangAsync);
        var response = _rig.Client.PostAsync(Url, null);
        await _arrived.Task;
        Assert.Empty(_rig.Proxy.Pools.BusyTasks());

        _rig.Replace("shop.1", keepsConnections: true);

        Assert.Equal(["shop.1"], _rig.Proxy.Pools.BusyTasks());
        _finish.SetResult();
        Assert.Equal(HttpStatusCode.OK, (await response).StatusCode);
        await UntilAsync(() => _rig.Proxy.Pools.BusyTasks().IsEmpty);
    }

    [Fact]
    public async Task Call_of_grpc_fails_when_its_task_is_gone()
    {
        await _rig.StartTaskAsync("shop.1", HangAsync, HttpProtocols.Http2);
        var response = _rig.Client.PostAsync(Url, new StringContent("", null, "application/grpc"));
        await _arrived.Task;

        _rig.Replace("shop.1");

        Assert.Equal(HttpStatusCode.BadGateway, (await response).StatusCode);
    }

    [Fact]
    public async Task WebSocket_ends_when_its_task_is_gone_long_after_it_stopped_serving()
    {
        await _rig.StartTaskAsync("shop.1", async context =>
        {
            using var accepted = await context.WebSockets.AcceptWebSocketAsync();
            await _finish.Task;
        });
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new Uri("ws://shop.test/"), _rig.Client, default);
        _rig.Retire("shop.1");
        _rig.Proxy.Pools.Refresh();

        _rig.Replace("shop.1");

        await Assert.ThrowsAsync<WebSocketException>(() => socket.ReceiveAsync(new byte[1], default).WaitAsync(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public async Task Response_without_a_length_does_not_look_complete_when_its_task_is_gone()
    {
        using var task = Listen();
        var response = _rig.Client.GetAsync(Url, HttpCompletionOption.ResponseHeadersRead);
        using var connection = await task.AcceptSocketAsync();
        await ReceiveAsync(connection, "\r\n\r\n");
        await connection.SendAsync("HTTP/1.1 200 OK\r\n\r\nthe first half"u8.ToArray());
        var body = (await response).Content.ReadAsStringAsync();

        _rig.Replace("shop.1");

        await Assert.ThrowsAsync<HttpRequestException>(() => body);
    }

    [Fact]
    public async Task Post_takes_no_connection_that_has_been_idle_for_a_second()
    {
        await _rig.StartTaskAsync("shop.1", context => context.Response.WriteAsync(context.Connection.Id));
        var first = await _rig.Client.GetStringAsync(Url);
        await SettleAsync();
        _time.Advance(Http1Forwarder.FreshTime);

        var second = await (await _rig.Client.PostAsync(Url, new StringContent("order"))).Content.ReadAsStringAsync();

        Assert.NotEqual(first, second);
    }

    /// <summary>The task's socket filter stands for the way of the request, which is still under way when the task closes.</summary>
    [Fact]
    public async Task Post_that_crosses_the_close_of_an_idle_connection_is_sent_again()
    {
        using var task = Listen();
        var first = _rig.Client.GetAsync(Url);
        using var idle = await task.AcceptSocketAsync();
        await ReceiveAsync(idle, "\r\n\r\n");
        await idle.SendAsync("HTTP/1.1 204 No Content\r\n\r\n"u8.ToArray());
        await first;
        await SettleAsync();
        DropAllPackets(idle);
        var second = _rig.Client.PostAsync(Url, new StringContent("one order"));
        await UntilAsync(() => HasUnacknowledgedBytes(idle.RemoteEndPoint!));

        idle.Shutdown(SocketShutdown.Send);

        using var again = await task.AcceptSocketAsync().WaitAsync(TimeSpan.FromMinutes(1));
        Assert.StartsWith("POST / ", await ReceiveAsync(again, "\r\n\r\none order"));
        await again.SendAsync("HTTP/1.1 201 Created\r\nContent-Length: 0\r\n\r\n"u8.ToArray());
        Assert.Equal(HttpStatusCode.Created, (await second).StatusCode);
    }

    /// <summary>A lossy link loses some probes. This task answers none for five seconds.</summary>
    [Fact]
    public async Task Post_that_was_acknowledged_outlasts_seconds_of_silence()
    {
        using var task = Listen();
        var response = _rig.Client.PostAsync(Url, new StringContent("order"));
        using var connection = await task.AcceptSocketAsync();
        await ReceiveAsync(connection, "order");
        await UntilAsync(() => !HasUnacknowledgedBytes(connection.RemoteEndPoint!));
        DropAllPackets(connection);

        await Assert.ThrowsAsync<TimeoutException>(() => response.WaitAsync(TimeSpan.FromSeconds(5)));
        _time.Advance(TimeSpan.FromSeconds(5));
        await connection.SendAsync("HTTP/1.1 204 No Content\r\n\r\n"u8.ToArray());

        Assert.Equal(HttpStatusCode.NoContent, (await response).StatusCode);
    }

    [Fact]
    public async Task Get_moves_when_its_task_is_silent_and_no_longer_serves()
    {
        using var task = Listen();
        var response = _rig.Client.GetStringAsync(Url);
        using var connection = await task.AcceptSocketAsync();
        await ReceiveAsync(connection, "\r\n\r\n");
        DropAllPackets(connection);
        await _rig.StartTaskAsync("shop.2");

        _rig.Retire("shop.1");
        _rig.Proxy.Pools.Refresh();
        await UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(10));
            return response.IsCompleted;
        });

        Assert.Equal("shop.2", await response);
    }

    private static async Task<string> ReceiveAsync(Socket socket, string end)
    {
        var (text, buffer) = ("", new byte[4096]);
        while (!text.EndsWith(end, StringComparison.Ordinal))
        {
            var count = await socket.ReceiveAsync(buffer).WaitAsync(TimeSpan.FromMinutes(1));
            Assert.NotEqual(0, count);
            text += Encoding.Latin1.GetString(buffer, 0, count);
        }

        return text;
    }

    /// <summary>Attaches a filter whose one instruction returns 0 (socket(7), SO_ATTACH_FILTER).</summary>
    private static void DropAllPackets(Socket socket)
    {
        Requires.Root(); // recent kernels refuse a filter on a TCP socket without CAP_NET_ADMIN
        var program = GC.AllocateArray<byte>(8, pinned: true);
        program[0] = 6;
        var address = System.Runtime.InteropServices.Marshal.UnsafeAddrOfPinnedArrayElement(program, 0);
        socket.SetRawSocketOption(1, 26, [.. BitConverter.GetBytes(1L), .. BitConverter.GetBytes(address)]);
        GC.KeepAlive(program);
    }

    /// <summary>The second field of /proc/net/tcp is the local end, and the fifth begins with the length of the send queue.</summary>
    private static bool HasUnacknowledgedBytes(EndPoint proxy) =>
        File.ReadLines("/proc/net/tcp")
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Any(fields =>
                fields[1].EndsWith($":{((IPEndPoint)proxy).Port:X4}", StringComparison.Ordinal)
                && !fields[4].StartsWith("00000000", StringComparison.Ordinal)
            );

    /// <summary>A second request on the visitor's connection is answered only after the first has returned its task's connection.</summary>
    private Task<HttpResponseMessage> SettleAsync() =>
        _rig.Client.SendAsync(new(HttpMethod.Get, Url) { Headers = { Host = "other.test" } });

    private TcpListener Listen()
    {
        var task = new TcpListener(NextAddress(), TaskPort);
        task.Start();
        _rig.AddEndpoint("shop.1", ((IPEndPoint)task.LocalEndpoint).Address);
        return task;
    }

    private Task HangAsync(HttpContext context)
    {
        _arrived.SetResult();
        return _finish.Task;
    }
}
