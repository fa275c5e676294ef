using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Api.Hosting;
using Swarm.Api.Http;
using Swarm.Images;

namespace Swarm.Api.Tests.Http;

public sealed class HostTests
{
    [Theory]
    [InlineData("/v1.99/thing", 400, "client version 1.99 is too new. Maximum supported API version is 1.51")]
    [InlineData("/v1.51/nothing", 404, "page not found")]
    [InlineData("/v1.99/nothing", 404, "page not found")]
    [InlineData("/nothing", 404, "page not found")]
    [InlineData("/v1.51", 404, "page not found")]
    [InlineData("/post-only", 404, "page not found")]
    [InlineData("/conflict", 409, "it is in the way")]
    [InlineData("/bug", 500, "a bug")]
    [InlineData("/archive", 404, "it went just now")]
    public async Task Errors_have_dockers_status_and_format(string path, int status, string message)
    {
        await using var host = await TestHost.StartAsync(routes =>
        {
            routes.MapGet("/thing", context => context.SendEmptyAsync());
            routes.MapPost("/post-only", context => context.SendEmptyAsync());
            routes.MapGet("/conflict", _ => throw EngineException.Conflict("it is in the way"));
            routes.MapGet("/archive", context => context.WriteBlockingAsync(_ => throw EngineException.NotFound("it went just now")));
            routes.MapGet("/bug", _ => throw new InvalidOperationException("a bug"));
        });
        var (code, body) = await host.SendAsync(HttpMethod.Get, path);
        Assert.Equal((status, $"{{\"message\":\"{message}\"}}"), ((int)code, body));
    }

    [Fact]
    public async Task Outdated_client_gets_a_plain_text_error()
    {
        await using var host = await TestHost.StartAsync(routes => routes.MapGet("/thing", context => context.SendEmptyAsync()));
        var (code, body) = await host.SendAsync(HttpMethod.Get, "/v1.10/thing");
        Assert.Equal(
            (
                HttpStatusCode.BadRequest,
                "client version 1.10 is too old. Minimum supported API version is 1.24, please upgrade your client to a newer version"
            ),
            (code, body)
        );
    }

    [Fact]
    public async Task Options_request_succeeds_on_any_path()
    {
        await using var host = await TestHost.StartAsync(_ => { });
        Assert.Equal((HttpStatusCode.OK, ""), await host.SendAsync(HttpMethod.Options, "/v1.51/anything"));
    }

    [Theory]
    [InlineData("/thing", "1.51")]
    [InlineData("/v1.24/thing", "1.24")]
    [InlineData("/v1.51/thing", "1.51")]
    public async Task Version_prefix_is_removed_and_responses_have_dockers_headers(string path, string version)
    {
        await using var host = await TestHost.StartAsync(routes =>
            routes.MapGet("/thing", context => context.Response.WriteAsync(context.ApiVersion().ToString()))
        );
        using var response = await host.Client.GetAsync(path);
        Assert.Equal(version, await response.Content.ReadAsStringAsync());
        Assert.Equal("1.51", response.Headers.GetValues("Api-Version").Single());
        Assert.Equal("linux", response.Headers.GetValues("Ostype").Single());
        Assert.Equal("false", response.Headers.GetValues("Docker-Experimental").Single());
        Assert.Equal("Swarm/0.1.0 (linux)", string.Join(' ', response.Headers.GetValues("Server")));
    }

    [Fact]
    public async Task Socket_is_only_accessible_to_its_owner_and_group()
    {
        await using var host = await TestHost.StartAsync(_ => { });
        Assert.Equal(
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite,
            File.GetUnixFileMode(host.SocketPath)
        );
    }

    [Fact]
    public async Task Stale_socket_is_replaced_and_a_socket_in_use_is_not()
    {
        var path = Path.Combine(Directory.CreateTempSubdirectory("swarm-api-").FullName, "api.sock");
        using (var dead = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified))
        {
            // .NET unlinks the path on dispose, which a killed process does not.
            dead.Bind(new UnixDomainSocketEndPoint(path));
            File.Move(path, $"{path}.kept");
        }

        File.Move($"{path}.kept", path);
        Assert.True(File.Exists(path));
        await using var first = ApiServer.Create(new ApiServerOptions { UnixSockets = [path] }, NullLoggerFactory.Instance, _ => { });
        await first.StartAsync(CancellationToken.None);
        await using var second = ApiServer.Create(new ApiServerOptions { UnixSockets = [path] }, NullLoggerFactory.Instance, _ => { });
        var refused = await Assert.ThrowsAsync<IOException>(() => second.StartAsync(CancellationToken.None));
        Assert.Contains("another process is using it", refused.Message);
        Assert.True(File.Exists(path));
    }

    [Fact]
    public async Task Server_listens_on_configured_tcp_endpoints()
    {
        await using var server = ApiServer.Create(
            new ApiServerOptions { TcpEndpoints = [new IPEndPoint(IPAddress.Loopback, 0)] },
            NullLoggerFactory.Instance,
            routes => routes.MapGet("/thing", context => context.Response.WriteAsync("here"))
        );
        await server.StartAsync(CancellationToken.None);
        using var client = new HttpClient();
        Assert.Equal("here", await client.GetStringAsync($"{Assert.Single(server.Addresses)}/v1.51/thing"));
    }

    [Fact]
    public async Task Lines_are_sent_immediately_until_the_client_disconnects()
    {
        var disconnected = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var host = await TestHost.StartAsync(routes => routes.MapGet("/lines", async context =>
            {
                var lines = await JsonLines.StartAsync(context);
                await lines.WriteAsync("first", Wire.SwarmJson.Default.String);
                var never = new TaskCompletionSource();
                await using var gone = context.RequestAborted.Register(() =>
                {
                    disconnected.SetResult();
                    never.SetCanceled();
                });
                await never.Task;
            }));
        using (var response = await host.Client.GetAsync("/lines", HttpCompletionOption.ResponseHeadersRead))
        using (var reader = new StreamReader(await response.Content.ReadAsStreamAsync()))
        {
            Assert.Equal("\"first\"", await reader.ReadLineAsync().WaitAsync(TestHost.Deadline));
        }

        await disconnected.Task.WaitAsync(TestHost.Deadline);
    }

    [Theory]
    [InlineData("/v1.51/containers//box/json")]
    [InlineData("/v1.51/containers/%2Fbox/json")]
    public async Task Name_of_a_container_may_begin_with_its_slash(string path)
    {
        await using var host = await TestHost.StartAsync(routes =>
            routes.MapGet("/containers/{id}/json", context => context.Response.WriteAsync(context.RouteString("id")))
        );
        Assert.Equal((HttpStatusCode.OK, "box"), await host.SendAsync(HttpMethod.Get, path));
    }
}
