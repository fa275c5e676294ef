using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Swarm.Proxy.Backends;
using Swarm.Proxy.Tests.Differential;
using static Swarm.Proxy.Tests.ProxyRig;

namespace Swarm.Proxy.Tests;

/// <summary>Messages that the proxy must change, refuse or end.</summary>
public sealed class OddMessageTests : IAsyncLifetime
{
    private const string Ok = "HTTP/1.1 200 OK\r\n",
        Post = "POST / HTTP/1.1\r\nHost: shop.test\r\n",
        Chunked = "Transfer-Encoding: chunked\r\n\r\n";

    private readonly FakeTimeProvider _time = new();
    private readonly ProxyRig _rig;
    private readonly Seen _seen = new();
    private Stream _connection = null!;
    private Wire _client = null!;

    public OddMessageTests() => _rig = new ProxyRig(_time);

    public async ValueTask InitializeAsync()
    {
        await _rig.ServeAsync(SiteOf("shop", "http://shop.test"));
        _client = new Wire(_connection = await _rig.ConnectAsync(HttpPort));
    }

    public async ValueTask DisposeAsync()
    {
        await _connection.DisposeAsync();
        await _rig.DisposeAsync();
    }

    [Theory]
    [InlineData("HTTP/1.1 204 No\r\nContent-Length: 2\r\n\r\nab", "^HTTP/1.1 204 .*GMT\r\n\r\n$")]
    [InlineData("HTTP/1.1 205 Reset\r\nContent-Length: 2\r\n\r\nab", "^HTTP/1.1 205 .*\r\n\r\n$")]
    [InlineData("HTTP/1.0 200\nA : b\n  c\0d\nno colon\nContent-Length: 2, 2\n\nab", "^HTTP/1.1 200 .*A: b c d\r\n\r\nab$")]
    [InlineData("HTTP/1.1 103 Hints\r\nLink: a\r\n\r\n" + Ok + "Content-Length: 2\r\n\r\nabcd", "^HTTP/1.1 200 .*\r\nab$")]
    [InlineData(Ok + "Content-Length: 1\r\n" + Chunked + "2\r\nab\r\n0\r\n\r\n", "^(?!.*Length).*\r\n2\r\nab\r\n0\r\n\r\n$")]
    public async Task Careless_answer_is_repaired(string answer, string pattern)
    {
        using var task = Answering(answer);
        Assert.Matches("(?s)" + pattern, await _rig.SendVerbatimAsync("POST", "/"));
    }

    [Theory]
    [InlineData("", "without an answer")]
    [InlineData("\u0015\u0003\u0001", "swarm.http.scheme=https")]
    [InlineData("HTTP/1.1 2x0 OK\r\n\r\n", "no valid status")]
    [InlineData(Ok + "Content-Length: 1\r\nContent-Length: 2\r\n\r\n", "invalid Content-Length")]
    [InlineData(Ok + "Transfer-Encoding: gzip\r\n\r\n", "other than chunked")]
    [InlineData(Ok + "A: LARGE", "exceed 128 KiB")]
    [InlineData("HTTP/1.1 101 Switching\r\nUpgrade: h2c\r\n\r\n", "switched protocols")]
    public async Task Invalid_answer_becomes_502_with_its_reason_in_the_log(string answer, string reason)
    {
        using var task = Answering(answer.Replace("LARGE", new string('a', 140_000)));
        Assert.StartsWith("502", await AskAsync(Post + "Connection: upgrade\r\nUpgrade: websocket, h2c\r\n\r\n"));
        Assert.Matches($"^Task shop.1 of service shop .*{reason}", _rig.Log.Last());
        Assert.Null(_seen["upgrade"]);
    }

    [Theory]
    [InlineData("Content-Length: 3\r\n\r\nab")]
    [InlineData(Chunked + "2\r\nab\r\n")]
    [InlineData(Chunked + "1\r\nab\r\n0\r\n\r\n")]
    [InlineData(Chunked + "ffffffffffffffff\r\n\r\n")]
    public async Task Broken_body_does_not_look_complete(string rest)
    {
        using var task = Answering(Ok + rest);
        await Assert.ThrowsAsync<HttpRequestException>(() => _rig.Client.PostAsync("http://shop.test/", null));
        Assert.StartsWith("Task shop.1", _rig.Log.Last());
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData(Ok + "Content-Length: 5\r\n\r\nstray", 3)]
    public async Task Connection_is_reused_unless_it_has_stray_bytes_and_is_closed_when_idle(string stray, int connections)
    {
        using var task = Answering("HTTP/1.1 204 No\r\n\r\n" + stray, staysOpen: true);
        for (var request = 0; request < 3; request++)
        {
            Assert.Equal("204 No", await AskAsync(Post + "\r\n"));
        }

        _time.Advance(TaskConnection.IdleTimeout);
        await UntilAsync(() => (task.Connections, task.OpenConnections) == (connections, 0), () => $"{task.Connections}");
    }

    [Theory]
    [InlineData(Post + "Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n", "501")]
    [InlineData("CONNECT shop.test:80 HTTP/1.1\r\nHost: shop.test:80\r\n\r\n", "501")]
    [InlineData(Post + Chunked + "zz\r\n", "400")]
    public async Task Request_with_unclear_framing_is_refused_and_not_blamed_on_the_task(string request, string status)
    {
        using var task = Answering("", staysOpen: true);
        Assert.StartsWith(status, await AskAsync(request));
        Assert.Single(_rig.Log);
    }

    [Theory]
    [InlineData("100 Continue")]
    [InlineData("413 Large")]
    public async Task Task_decides_whether_a_waiting_client_sends_its_body(string status)
    {
        using var task = Answering($"HTTP/1.1 {status}\r\nContent-Length: 0\r\n\r\n", staysOpen: true);
        Assert.Equal(status, await AskAsync(Post + "Expect: 100-continue\r\nContent-Length: 9\r\n\r\n"));
    }

    [Fact]
    public async Task Refusal_of_an_upload_may_end_with_a_reset()
    {
        using var task = new TcpListener(NextAddress(), TaskPort);
        task.Start();
        _rig.AddEndpoint("shop.1", ((IPEndPoint)task.LocalEndpoint).Address);
        await _client.WriteAsync(Post + "Content-Length: 9\r\n\r\n");
        using var accepted = await task.AcceptSocketAsync();
        await accepted.SendAsync("HTTP/1.0 413 Large\r\n\r\ntoo large"u8.ToArray());
        await _client.ReadHeadAsync(_seen);
        accepted.Close(timeout: 0);
        await _client.ReadBodyAsync(_seen, unframed: 0);
        Assert.Equal(("413 Large", "too large"), (_seen.Line, _seen.Body));
    }

    [Fact]
    public async Task Silent_request_is_ended_after_an_hour()
    {
        using var task = Answering("", staysOpen: true);
        var status = AskAsync(Post + "Content-Length: 9\r\n\r\n");
        await UntilAsync(() => _seen.Line is not null);
        await UntilAsync(() =>
        {
            _time.Advance(TaskConnection.ActivityTimeout);
            return status.IsCompleted;
        });
        Assert.StartsWith("504", await status);
    }

    [Fact]
    public async Task Task_learns_that_its_client_is_gone()
    {
        using var task = Answering(Ok + Chunked, staysOpen: true);
        Assert.Equal("200 OK", await AskAsync(Post + "\r\n"));
        await _connection.DisposeAsync();
        await UntilAsync(() => (task.Connections, task.OpenConnections) == (1, 0));
    }

    /// <summary>Kestrel's clock cannot be replaced, and by default it ends such a request after five seconds.</summary>
    [Fact]
    public async Task Upload_may_pause()
    {
        await _rig.StartTaskAsync("shop.1", context => context.Request.Body.CopyToAsync(Stream.Null));
        await _client.WriteAsync(Post + "Content-Length: 2\r\n\r\na");
        await Task.Delay(TimeSpan.FromSeconds(8));
        Assert.Equal("200 OK", await AskAsync("b"));
    }

    private async Task<string?> AskAsync(string request)
    {
        await _client.WriteAsync(request);
        return (await _client.ReadHeadAsync(new Seen()).WaitAsync(TimeSpan.FromMinutes(1))).Line;
    }

    private RawTask Answering(string answer, bool staysOpen = false) => new(_rig, async wire =>
        {
            await wire.ReadHeadAsync(_seen);
            await wire.WriteAsync(answer);
            return staysOpen;
        });
}
