using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;

namespace Swarm.Api.Tests.Http;

public sealed class HijackTests
{
    private const string Upgrade = "Connection: Upgrade\r\nUpgrade: tcp\r\n";

    [Theory]
    [InlineData(Upgrade, "HTTP/1.1 101 UPGRADED\r\n")]
    [InlineData("", "HTTP/1.1 200 OK\r\n")]
    public async Task Hijacked_connection_still_responds_to_a_half_closed_client(string headers, string status)
    {
        await using var host = await TestHost.StartAsync(routes => routes.MapPost("/echo", Echo));
        using var socket = await host.ConnectAsync();
        await SendAsync(
            socket,
            $"POST /v1.51/echo HTTP/1.1\r\nHost: d\r\n{headers}Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{{}}"
        );
        var head = await ReadUntilAsync(socket, "\r\n\r\n");
        Assert.StartsWith(status, head);
        Assert.Contains("Content-Type: application/vnd.docker.raw-stream\r\n", head);

        await SendAsync(socket, "hello");
        socket.Shutdown(SocketShutdown.Send);

        Assert.Equal("body {} then hello", await ReadToEndAsync(socket));
    }

    [Theory]
    [InlineData("/v1.51", Upgrade, "multiplexed")]
    [InlineData("/v1.41", Upgrade, "raw")]
    [InlineData("/v1.51", "", "raw")]
    public async Task Multiplexed_content_type_requires_a_recent_api_version_and_an_upgrade(string version, string headers, string kind)
    {
        await using var host = await TestHost.StartAsync(routes =>
            routes.MapPost("/frames", context => context.HijackAsync(Hijack.MultiplexedStream, (_, _) => Task.CompletedTask))
        );
        using var socket = await host.ConnectAsync();
        await SendAsync(socket, $"POST {version}/frames HTTP/1.1\r\nHost: d\r\n{headers}Content-Length: 0\r\n\r\n");
        Assert.Contains($"Content-Type: application/vnd.docker.{kind}-stream\r\n", await ReadUntilAsync(socket, "\r\n\r\n"));
    }

    /// <summary>
    /// The input spans several of the server's memory segments, whose total length was once computed wrongly.
    /// </summary>
    [Fact]
    public async Task Large_input_arrives_completely()
    {
        var content = new string('z', 300_000);
        await using var host = await TestHost.StartAsync(routes => routes.MapPost("/echo", Echo));
        using var socket = await host.ConnectAsync();
        await SendAsync(
            socket,
            $"POST /v1.51/echo HTTP/1.1\r\nHost: d\r\n{Upgrade}Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{{}}" + content
        );
        await ReadUntilAsync(socket, "\r\n\r\n");
        socket.Shutdown(SocketShutdown.Send);
        Assert.Equal("body {} then " + content, await ReadToEndAsync(socket));
    }

    [Fact]
    public async Task Connection_is_closed_after_all_session_output_has_been_sent()
    {
        var content = new byte[3_000_000];
        await using var host = await TestHost.StartAsync(routes =>
            routes.MapPost("/much", context =>
                context.HijackAsync(Hijack.MultiplexedStream, async (stream, cancellation) =>
                    await stream.WriteAsync(content, cancellation)
                )
            )
        );
        using var socket = await host.ConnectAsync();
        await SendAsync(socket, $"POST /much HTTP/1.1\r\nHost: d\r\n{Upgrade}\r\n");
        var head = await ReadUntilAsync(socket, "\r\n\r\n");
        Assert.Contains("application/vnd.docker.multiplexed-stream", head);
        Assert.Equal(content.Length, (await ReadToEndAsync(socket)).Length);
    }

    [Fact]
    public async Task Writing_to_a_disconnected_client_throws()
    {
        var ended = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var host = await TestHost.StartAsync(routes =>
            routes.MapPost("/endless", context => context.HijackAsync(Hijack.RawStream, async (stream, _) =>
                {
                    try
                    {
                        while (true)
                        {
                            await stream.WriteAsync(new byte[65536], CancellationToken.None);
                        }
                    }
                    catch (IOException e)
                    {
                        ended.SetResult(e);
                    }
                }))
        );
        var socket = await host.ConnectAsync();
        await SendAsync(socket, $"POST /endless HTTP/1.1\r\nHost: d\r\n{Upgrade}\r\n");
        await ReadUntilAsync(socket, "\r\n\r\n");
        socket.Dispose();
        await ended.Task.WaitAsync(TestHost.Deadline);
    }

    [Fact]
    public async Task Output_waits_for_a_slow_client_to_read_the_head()
    {
        var time = new Microsoft.Extensions.Time.Testing.FakeTimeProvider();
        var writing = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var host = await TestHost.StartAsync(routes => routes.MapPost("/early", context => context.HijackAsync(
                    Hijack.RawStream,
                    (stream, cancellation) =>
                    {
                        var write = stream.WriteAsync("output"u8.ToArray(), cancellation).AsTask();
                        time.Advance(TimeSpan.FromSeconds(2));
                        writing.SetResult(write);
                        return write;
                    },
                    separateHead: time
                )));
        using var socket = await host.ConnectAsync();
        await SendAsync(socket, $"POST /early HTTP/1.1\r\nHost: d\r\n{Upgrade}\r\n");
        var write = await writing.Task.WaitAsync(TestHost.Deadline);
        Assert.False(write.IsCompleted);

        var buffer = new byte[4096];
        Assert.EndsWith("\r\n\r\n", Encoding.ASCII.GetString(buffer, 0, await socket.ReceiveAsync(buffer)));
        while (!write.IsCompleted)
        {
            time.Advance(TimeSpan.FromMilliseconds(1));
            await Task.Yield();
        }

        Assert.Equal("output", await ReadToEndAsync(socket));
    }

    private static async Task Echo(HttpContext context)
    {
        var body = await new StreamReader(context.Request.Body).ReadToEndAsync();
        await context.HijackAsync(Hijack.RawStream, async (stream, cancellation) =>
        {
            var input = await new StreamReader(stream).ReadToEndAsync(cancellation);
            await stream.WriteAsync(Encoding.UTF8.GetBytes($"body {body} then {input}"), cancellation);
        });
    }

    private static Task SendAsync(Socket socket, string text) =>
        socket.SendAsync(Encoding.ASCII.GetBytes(text)).WaitAsync(TestHost.Deadline);

    private static async Task<string> ReadUntilAsync(Socket socket, string end)
    {
        var text = new StringBuilder();
        var one = new byte[1];
        while (!text.ToString().EndsWith(end, StringComparison.Ordinal))
        {
            Assert.Equal(1, await socket.ReceiveAsync(one).WaitAsync(TestHost.Deadline));
            text.Append((char)one[0]);
        }

        return text.ToString();
    }

    private static async Task<string> ReadToEndAsync(Socket socket)
    {
        var text = new StringBuilder();
        var buffer = new byte[65536];
        while (await socket.ReceiveAsync(buffer).WaitAsync(TestHost.Deadline) is > 0 and var length)
        {
            text.Append(Encoding.ASCII.GetString(buffer.AsSpan(0, length)));
        }

        return text.ToString();
    }
}
