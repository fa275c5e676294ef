using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Swarm.Api.Client;

namespace Swarm.Cli.Tests;

/// <summary>How the client reaches an engine: TLS and proxies.</summary>
public sealed class ConnectionTests
{
    private static readonly EngineEndpoint Engine = EngineEndpoint.Parse("tcp://engine.invalid:2376");

    [Theory]
    [InlineData("--tlsverify")]
    [InlineData("--tlsverify=false")]
    public async Task Tlsverify_requires_the_ca_even_for_a_socket(string flag)
    {
        var run = await ClientRun.OfAsync("docker", ["--config", "/nonexistent", "-H", "unix:///nonexistent/sock", flag, "ps"]);
        Assert.Equal(
            "Failed to initialize: unable to resolve docker endpoint: open /nonexistent/ca.pem: no such file or directory\n",
            run.Error
        );
        Assert.Equal(1, run.Status);
    }

    [Theory]
    [InlineData("--tlscacert")]
    [InlineData("--tlscert")]
    [InlineData("--tlskey")]
    public async Task Missing_TLS_file_is_an_error(string flag)
    {
        var run = await ClientRun.OfAsync("docker", ["--tls", flag, "/nonexistent/file", "-H", "tcp://127.0.0.1:1", "ps"]);
        Assert.Contains("open /nonexistent/file: no such file or directory", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("HTTP_PROXY")]
    [InlineData("http_proxy")]
    public async Task Requests_go_through_the_proxy(string variable)
    {
        await using var proxy = await FakeProxy.StartAsync();
        using var engine = Connect(tls: null, (variable, proxy.Address));
        await engine.RequestAsync(HttpMethod.Get, "/info", default);
        Assert.Equal("GET http://engine.invalid:2376/v1.51/info", Assert.Single(proxy.Requests));
    }

    [Fact]
    public async Task Requests_with_TLS_use_a_tunnel_through_the_proxy()
    {
        await using var proxy = await FakeProxy.StartAsync();
        using var engine = Connect(new TlsFiles(null, null, Verifies: true), ("HTTPS_PROXY", proxy.Address));
        await Assert.ThrowsAsync<EngineUnreachableException>(() => engine.RequestAsync(HttpMethod.Get, "/info", default));
        Assert.Equal("CONNECT engine.invalid:2376", Assert.Single(proxy.Requests));
    }

    [Theory]
    [InlineData("tcp://engine.invalid:2376", "NO_PROXY", "engine.invalid")]
    [InlineData("tcp://engine.invalid:2376", "no_proxy", ".invalid")]
    [InlineData("tcp://192.0.2.1:2376", "NO_PROXY", "192.0.2.0/24")]
    [InlineData("tcp://localhost:2376", "OTHER", "")]
    [InlineData("tcp://engine.invalid:2376", "REQUEST_METHOD", "GET")]
    public void Requests_bypass_the_proxy(string host, string variable, string value)
    {
        var environment = new Dictionary<string, string> { ["HTTP_PROXY"] = "http://127.0.0.1:1", [variable] = value };
        var endpoint = EngineEndpoint.Parse(host);
        Assert.Null(ProxiedTransport.Find(endpoint, EngineTransport.For(endpoint), null, environment.GetValueOrDefault));
    }

    [Theory]
    [InlineData("docker", "unix://", "unix:///var/run/docker.sock")]
    [InlineData("swarm", "unix://", "unix:///run/swarm/swarm.sock")]
    [InlineData("docker", ":2376", "tcp://localhost:2376")]
    public async Task Short_address_is_completed_before_it_is_used(string program, string host, string whole)
    {
        var run = await ClientRun.OfAsync(program, ["-H", host, "context", "inspect", "-f", "{{.Endpoints.docker.Host}}"]);
        Assert.Equal(whole + "\n", run.Output);
    }

    private static EngineClient Connect(TlsFiles? tls, (string Name, string Value) variable)
    {
        var transport = ProxiedTransport.Find(Engine, EngineTransport.For(Engine), tls, name =>
            name == variable.Name ? variable.Value : null
        );
        return new EngineClient(Engine, Assert.IsType<ProxiedTransport>(transport));
    }

    /// <summary>A proxy that answers requests itself and refuses tunnels.</summary>
    private sealed class FakeProxy(WebApplication application) : IAsyncDisposable
    {
        public ConcurrentQueue<string> Requests { get; } = [];

        public string Address =>
            application.Services.GetRequiredService<IServer>().Features.GetRequiredFeature<IServerAddressesFeature>().Addresses.Single();

        public static async Task<FakeProxy> StartAsync()
        {
            var builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            builder.WebHost.ConfigureKestrel(server => server.Listen(IPAddress.Loopback, 0));
            var application = builder.Build();
            var proxy = new FakeProxy(application);
            application.Run(context =>
            {
                proxy.Requests.Enqueue($"{context.Request.Method} {context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget}");
                context.Response.StatusCode = context.Request.Method == "CONNECT" ? 403 : 200;
                return Task.CompletedTask;
            });
            await application.StartAsync();
            return proxy;
        }

        public ValueTask DisposeAsync() => application.DisposeAsync();
    }
}
