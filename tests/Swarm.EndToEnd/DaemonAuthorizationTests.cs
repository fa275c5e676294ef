using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Swarm.Linux;

namespace Swarm.EndToEnd;

/// <summary>Authorization plugins, which receive requests on their own sockets.</summary>
public sealed class DaemonAuthorizationTests : IAsyncLifetime
{
    private readonly string _name = "swarm-test-" + Guid.NewGuid().ToString("N")[..8];
    private readonly ConcurrentQueue<(string Phase, string Method, string Uri)> _requests = [];
    private DaemonEnvironment _environment = null!;
    private WebApplication _plugin = null!;

    /// <summary>Listens on the loopback interface of the daemon's network namespace.</summary>
    private Socket _listener = null!;
    private Func<string, JsonElement, string> _respond = (_, _) => """{"Allow":true}""";

    private string Socket => $"/run/docker/plugins/{_name}.sock";

    public async ValueTask InitializeAsync()
    {
        _environment = await DaemonEnvironment.OpenAsync();
        Directory.CreateDirectory("/run/docker/plugins");
        using (var inside = NetworkNamespace.Open(_environment.NamespaceFile))
        {
            _listener = inside.Run(() =>
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
                socket.Listen();
                return socket;
            });
        }

        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.ListenUnixSocket(Socket, listen => listen.Protocols = HttpProtocols.Http1);
            kestrel.ListenHandle((ulong)_listener.Handle);
        });
        _plugin = builder.Build();
        _plugin.MapPost("/Plugin.Activate", () => Results.Text("""{"Implements":["authz"]}"""));
        _plugin.MapPost("/AuthZPlugin.{phase}", async (string phase, HttpContext context) =>
        {
            using var request = await JsonDocument.ParseAsync(context.Request.Body);
            var root = request.RootElement;
            _requests.Enqueue((phase, root.GetProperty("RequestMethod").GetString()!, root.GetProperty("RequestUri").GetString()!));
            return Results.Text(_respond(phase, root));
        });
        await _plugin.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _plugin.StopAsync();
        await _plugin.DisposeAsync();
        _listener.Dispose();
        File.Delete(Socket);
        await _environment.DisposeAsync();
    }

    [Fact]
    public async Task Plugin_can_deny_requests_and_responses()
    {
        await using var daemon = await DaemonProcess.RunAsync(_environment, "a", "--bridge=none", "--authorization-plugin", _name);
        await daemon.DockerOkAsync("import", _environment.Image, "box");
        Assert.Equal("allowed", await daemon.DockerOkAsync("run", "--rm", "box", "echo", "allowed"));
        await daemon.DockerOkAsync("save", "-o", Path.Combine(_environment.Folder, "box.tar"), "box");
        Assert.Contains(_requests, asked =>
            asked is { Phase: "AuthZReq", Method: "POST" } && asked.Uri.Contains("/containers/create", StringComparison.Ordinal)
        );
        Assert.Contains(_requests, asked =>
            asked is { Phase: "AuthZRes", Method: "POST" } && asked.Uri.StartsWith("/v1.", StringComparison.Ordinal)
        );

        _respond = (phase, request) =>
            phase == "AuthZReq"
            && request.TryGetProperty("RequestBody", out var body)
            && Encoding.UTF8.GetString(body.GetBytesFromBase64()).Contains("forbidden", StringComparison.Ordinal)
                ? """{"Allow":false,"Msg":"not that word"}"""
                : """{"Allow":true}""";
        Assert.Contains(
            $"authorization denied by plugin {_name}: not that word",
            (await daemon.DockerAsync("run", "--rm", "box", "echo", "forbidden")).Error,
            StringComparison.Ordinal
        );
        (string Framing, int Padding, string Type)[] bodies =
        [
            ("Transfer-Encoding: chunked", 0, "application/json"),
            ("Expect:", 2 << 20, "application/json"),
            ("Expect:", 0, "application/ json"),
        ];
        foreach (var (framing, padding, type) in bodies)
        {
            var file = Path.Combine(_environment.Folder, "body.json");
            await File.WriteAllTextAsync(file, """{"Name":"forbidden"}""" + new string(' ', padding));
            string[] send = ["-s", "--unix-socket", $"{daemon.Folder}/d.sock", "-H", framing, "-H", $"Content-Type: {type}"];
            var answer = await Shell.RunAsync("curl", [.. send, "--data-binary", $"@{file}", "http://engine/volumes/create"]);
            Assert.Contains("not that word", answer.Output, StringComparison.Ordinal);
        }

        Assert.Equal("fine", await daemon.DockerOkAsync("run", "--rm", "box", "echo", "fine"));

        _respond = (phase, request) =>
            phase == "AuthZRes"
            && request.GetProperty("RequestUri").GetString()!.EndsWith("/info", StringComparison.Ordinal)
            && Encoding
                .UTF8.GetString(request.GetProperty("ResponseBody").GetBytesFromBase64())
                .Contains("\"ID\":", StringComparison.Ordinal)
                ? """{"Allow":false,"Msg":"too much said"}"""
                : """{"Allow":true}""";
        var refused = await daemon.DockerAsync("info");
        Assert.Contains("too much said", refused.Output + refused.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(daemon.DataRoot, refused.Output, StringComparison.Ordinal);

        _respond = (_, _) => """{"Err":"I am ill"}""";
        Assert.Contains($"plugin {_name} failed with error: I am ill", (await daemon.DockerAsync("ps")).Error, StringComparison.Ordinal);
        _respond = (_, _) => """{"Allow":true}""";
    }

    [Fact]
    public async Task Plugin_can_be_reached_at_the_address_in_its_spec_file()
    {
        var description = $"/etc/docker/plugins/{_name}-tcp.spec";
        Directory.CreateDirectory("/etc/docker/plugins");
        await File.WriteAllTextAsync(description, $"tcp://{_listener.LocalEndPoint}");
        try
        {
            await using var daemon = await DaemonProcess.RunAsync(
                _environment,
                "a",
                "--bridge=none",
                "--authorization-plugin",
                _name + "-tcp"
            );
            await daemon.DockerOkAsync("ps");
            Assert.Contains(_requests, asked => asked.Uri.Contains("/containers/json", StringComparison.Ordinal));
        }
        finally
        {
            File.Delete(description);
        }
    }

    [Fact]
    public async Task Daemon_does_not_start_without_its_plugin()
    {
        var daemon = DaemonProcess.Start(_environment, "a", "--bridge=none", "--authorization-plugin", "swarm-test-nobody");
        Assert.Equal(1, await daemon.ExitAsync());
        Assert.Contains("authorization plugin swarm-test-nobody not found", daemon.Log, StringComparison.Ordinal);
    }
}
