using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Client;
using ServiceSpec = Swarm.Api.Wire.ServiceSpec;

namespace Swarm.Client.Tests;

public sealed class EngineClientTests
{
    [Fact]
    public async Task Service_is_created_with_a_versioned_path_and_without_unset_fields()
    {
        await using var engine = await FakeEngine.AnsweringAsync(201, """{"ID":"abc","Warnings":["slow"]}""");
        var created = await engine.Client.CreateServiceAsync(new ServiceSpec { Name = "web" }, CancellationToken.None);
        Assert.Equal("abc", created.ID);
        Assert.Equal(["slow"], created.Warnings);
        Assert.Equal(("POST", "/v1.51/services/create", """{"Name":"web"}"""), Assert.Single(engine.Requests));
    }

    [Fact]
    public async Task Error_has_the_engines_message_and_status()
    {
        await using var engine = await FakeEngine.AnsweringAsync(
            409,
            """{"message":"rpc error: name conflicts with an existing object"}"""
        );
        var refused = await Assert.ThrowsAsync<EngineClientException>(() =>
            engine.Client.CreateServiceAsync(new ServiceSpec(), CancellationToken.None)
        );
        Assert.Equal((HttpStatusCode.Conflict, "rpc error: name conflicts with an existing object"), (refused.Status, refused.Message));
    }

    [Theory]
    [InlineData("<html>", "<html>")]
    [InlineData("[1]", "[1]")]
    [InlineData("", "502 Bad Gateway")]
    public async Task Error_that_is_not_dockers_json_is_shown_unchanged(string body, string message)
    {
        await using var engine = await FakeEngine.AnsweringAsync(502, body);
        var refused = await Assert.ThrowsAsync<EngineClientException>(() => engine.Client.NodesAsync(CancellationToken.None));
        Assert.Equal(message, refused.Message);
    }

    [Fact]
    public async Task Missing_engine_is_reported_as_unreachable()
    {
        using var client = new EngineClient(EngineEndpoint.Parse("unix:///nonexistent/swarm.sock"));
        var thrown = await Assert.ThrowsAsync<EngineUnreachableException>(() => client.PingAsync(CancellationToken.None));
        Assert.Contains("unix:///nonexistent/swarm.sock", thrown.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Requests_use_the_version_of_an_older_engine()
    {
        await using var engine = await FakeEngine.StartAsync(context =>
        {
            var isKnown = context.Request.Path.StartsWithSegments("/v1.44");
            context.Response.StatusCode = isKnown ? 200 : 400;
            return context.Response.WriteAsync(
                isKnown ? "[]" : """{"message":"client version 1.51 is too new. Maximum supported API version is 1.44"}"""
            );
        });
        using (var client = new EngineClient(engine.Client.Endpoint))
        {
            Assert.Equal(0, client.ReadJson("/info").GetArrayLength());
            Assert.Equal("1.44", client.ApiVersion);
        }

        using (var client = new EngineClient(engine.Client.Endpoint))
        {
            using var json = new StringContent("text");
            using var answer = await client.RequestAsync(HttpMethod.Post, "/a", default, json);
            Assert.Equal(("/v1.44/a", "text"), (engine.Requests[^1].PathAndQuery, engine.Requests[^1].Body));
        }

        // A stream can be sent only once, so the client asks for the version first.
        using var stream = new StreamContent(new MemoryStream("archive"u8.ToArray()));
        using var sent = await engine.Client.RequestAsync(HttpMethod.Post, "/b", default, stream);
        Assert.Equal(["/v1.51/_ping", "/v1.44/_ping", "/v1.44/b"], engine.Requests.TakeLast(3).Select(asked => asked.PathAndQuery));
        Assert.Equal("archive", engine.Requests[^1].Body);
    }

    [Fact]
    public async Task Concurrent_first_requests_all_use_the_version_of_an_older_engine()
    {
        var (refused, both) = (0, new TaskCompletionSource());
        await using var engine = await FakeEngine.StartAsync(async context =>
        {
            if (context.Request.Path.StartsWithSegments("/v1.44"))
            {
                await context.Response.WriteAsync("[]");
                return;
            }

            if (Interlocked.Increment(ref refused) == 2)
            {
                both.SetResult();
            }

            await both.Task;
            context.Response.StatusCode = 400;
            await context.Response.WriteAsync("""{"message":"client version 1.51 is too new. Maximum supported API version is 1.44"}""");
        });

        var lists = await Task.WhenAll(engine.Client.NodesAsync(default), engine.Client.NodesAsync(default));

        Assert.All(lists, Assert.Empty);
    }

    [Fact]
    public async Task Blocking_request_returns_a_large_response_or_the_engines_error()
    {
        var text = new string('x', 100_000);
        await using var engine = await FakeEngine.StartAsync(context =>
        {
            var isKnown = context.Request.Path == "/v1.51/info";
            context.Response.StatusCode = isKnown ? 200 : 404;
            return context.Response.WriteAsync(isKnown ? $"[\"{text}\"]" : """{"message":"no such thing"}""");
        });
        Assert.Equal(text, engine.Client.ReadJson("/info")[0].GetString());
        var refused = Assert.Throws<EngineClientException>(() => engine.Client.ReadJson("/other"));
        Assert.Equal((HttpStatusCode.NotFound, "no such thing"), (refused.Status, refused.Message));
    }

    [Theory]
    [InlineData("")]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Le")]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n[1,2")]
    public async Task Blocking_request_reports_a_connection_that_ends_early(string answer)
    {
        var folder = Directory.CreateTempSubdirectory("swarm-cli-tests-");
        try
        {
            var path = Path.Combine(folder.FullName, "e.sock");
            using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            listener.Bind(new UnixDomainSocketEndPoint(path));
            listener.Listen();
            using var client = new EngineClient(EngineEndpoint.Parse("unix://" + path));
            var asking = Task.Run(() => client.ReadJson("/info"));
            using (var connection = await listener.AcceptAsync())
            {
                await connection.ReceiveAsync(new byte[1024]);
                await connection.SendAsync(Encoding.ASCII.GetBytes(answer));
            }

            await Assert.ThrowsAsync<EngineUnreachableException>(() => asking);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Filters_are_grouped_by_key()
    {
        await using var engine = await FakeEngine.AnsweringAsync(200, "[]");
        await engine.Client.TasksAsync(CancellationToken.None, new("service", "a"), new("service", "b"), new("desired-state", "running"));
        Assert.Equal(
            """/v1.51/tasks?filters={"service":["a","b"],"desired-state":["running"]}""",
            Uri.UnescapeDataString(engine.Requests[0].PathAndQuery)
        );
    }

    [Fact]
    public async Task Names_are_escaped_in_paths()
    {
        await using var engine = await FakeEngine.AnsweringAsync(404, """{"message":"no"}""");
        await Assert.ThrowsAsync<EngineClientException>(() =>
            engine.Client.RemoveServiceAsync("../nodes/x?force=1", CancellationToken.None)
        );
        Assert.StartsWith("/v1.51/services/", engine.Requests[0].PathAndQuery, StringComparison.Ordinal);
        Assert.DoesNotContain("?", engine.Requests[0].PathAndQuery.Replace("%3F", "", StringComparison.Ordinal), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Load_that_fails_after_status_200_throws()
    {
        await using var engine = await FakeEngine.AnsweringAsync(
            200,
            """{"stream":"reading"}""" + "\n" + """{"error":"no manifest.json","errorDetail":{"message":"no manifest.json"}}"""
        );
        using var archive = new MemoryStream([1, 2, 3]);
        var refused = await Assert.ThrowsAsync<EngineClientException>(() => engine.Client.LoadImagesAsync(archive, CancellationToken.None));
        Assert.Equal("no manifest.json", refused.Message);
    }

    [Fact]
    public async Task Log_frames_that_arrive_in_pieces_are_split_by_stream()
    {
        await using var engine = await FakeEngine.StartAsync(async context =>
        {
            context.Response.ContentType = "application/vnd.docker.multiplexed-stream";
            byte[] all = [1, 0, 0, 0, 0, 0, 0, 3, (byte)'o', (byte)'u', (byte)'t', 2, 0, 0, 0, 0, 0, 0, 3, (byte)'e', (byte)'r', (byte)'r'];
            foreach (var piece in all.Chunk(5))
            {
                await context.Response.Body.WriteAsync(piece);
                await context.Response.Body.FlushAsync();
            }
        });
        var frames = new List<string>();
        await foreach (
            var frame in engine.Client.LogsAsync(
                LogSource.Container,
                "c",
                follow: true,
                timestamps: false,
                tail: "5",
                CancellationToken.None
            )
        )
        {
            frames.Add((frame.IsError ? "2:" : "1:") + Encoding.UTF8.GetString(frame.Payload.Span));
        }

        Assert.Equal(["1:out", "2:err"], frames);
        Assert.Equal("/v1.51/containers/c/logs?stdout=true&stderr=true&follow=true&tail=5", engine.Requests[0].PathAndQuery);
    }

    [Fact]
    public async Task Log_without_frames_is_rejected()
    {
        await using var engine = await FakeEngine.AnsweringAsync(200, "plain text that is long enough");
        await Assert.ThrowsAsync<InvalidDataException>(async () =>
        {
            await foreach (var _ in engine.Client.LogsAsync(LogSource.Service, "s", false, false, null, CancellationToken.None)) { }
        });
    }

    [Fact]
    public async Task Truncated_response_is_reported_as_unreachable()
    {
        await using var engine = await FakeEngine.StartAsync(async context =>
        {
            context.Response.ContentLength = 100;
            await context.Response.WriteAsync("[");
            await context.Response.Body.FlushAsync();
            context.Abort();
        });
        await Assert.ThrowsAsync<EngineUnreachableException>(() => engine.Client.NodesAsync(CancellationToken.None));
    }
}
