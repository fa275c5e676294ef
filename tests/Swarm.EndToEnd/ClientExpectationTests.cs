using System.Net.Sockets;
using System.Text;

namespace Swarm.EndToEnd;

/// <summary>Behavior of Docker that clients rely on and that its API reference does not describe.</summary>
public sealed class ClientExpectationTests : IAsyncLifetime
{
    private DaemonEnvironment _environment = null!;
    private DaemonProcess _daemon = null!;

    public async ValueTask InitializeAsync()
    {
        _environment = await DaemonEnvironment.OpenAsync();
        _daemon = await DaemonProcess.RunAsync(_environment, "m");
        await _daemon.DockerOkAsync("import", _environment.Image, "box");
    }

    public async ValueTask DisposeAsync()
    {
        await _daemon.DisposeAsync();
        await _environment.DisposeAsync();
    }

    [Fact]
    public async Task Worker_joins_beside_its_manager_and_serves_logs_with_their_details()
    {
        await using var worker = await DaemonProcess.RunAsync(_environment, "w", "--bridge=none");
        await worker.DockerOkAsync("import", _environment.Image, "box");
        await _daemon.DockerOkAsync("swarm", "init", "--advertise-addr", "127.0.0.1", "--availability", "drain");
        var token = await _daemon.DockerOkAsync("swarm", "join-token", "--quiet", "worker");
        await worker.DockerOkAsync("swarm", "join", "--advertise-addr", "127.0.0.1", "--token", token, "127.0.0.1:2377");
        string[] options = ["--env", "a=b c", "--env", "z=y", "--env", "hidden=x", "--log-driver", "json-file", "--log-opt", "env=a,z"];
        await _daemon.DockerOkAsync([
            "service",
            "create",
            "-d",
            "--no-resolve-image",
            "--stop-signal=KILL",
            "--name",
            "s",
            .. options,
            "box",
            "sh",
            "-c",
            "echo x; sleep 600",
        ]);
        var line = await _daemon.UntilAsync("the task has written", async () =>
            (await _daemon.DockerAsync("service", "logs", "--raw", "--details", "s")).Output.Trim() is { Length: > 0 } text ? text : null
        );
        Assert.Matches(@"^a=b%20c,(com\.docker\.swarm\.\w+\.id=\w+,){3}z=y x$", line);
        await worker.DockerOkAsync("swarm", "leave");
    }

    [Fact]
    public async Task Container_loses_its_overlay_network_when_the_node_leaves()
    {
        await _daemon.DockerOkAsync("swarm", "init", "--advertise-addr", "127.0.0.1");
        await _daemon.DockerOkAsync("network", "create", "--driver", "overlay", "--attachable", "wide");
        await _daemon.DockerOkAsync("run", "-d", "--name", "app", "--network", "wide", "box", "sleep", "600");
        await _daemon.DockerOkAsync("network", "connect", "bridge", "app");
        await _daemon.DockerOkAsync("swarm", "leave", "--force");
        Assert.Equal(
            "bridge",
            await _daemon.DockerOkAsync("inspect", "-f", "{{range $n, $_ := .NetworkSettings.Networks}}{{$n}}{{end}}", "app")
        );
        await _daemon.DockerOkAsync("rm", "-f", "app");
    }

    [Fact]
    public async Task Clients_that_leave_a_silent_container_deliver_their_input_and_keep_no_descriptors()
    {
        const int clients = 40;
        await _daemon.DockerOkAsync("run", "-di", "--name", "app", "box", "sh", "-c", "cat >/input; sleep 600");
        await _daemon.DockerOkAsync("create", "--name", "idle", "box", "true");
        var before = Sockets();
        for (var i = 0; i < clients; i++)
        {
            await AttachAndLeaveAsync(i % 2 == 0 ? "app" : "idle", "");
        }

        await AttachAndLeaveAsync("app", "last words");
        await _daemon.UntilAsync("the sockets are closed", () => Task.FromResult(Sockets() < before + (clients / 4) ? "" : null));
        await _daemon.UntilAsync("the input has arrived", async () =>
            await _daemon.DockerOkAsync("exec", "app", "cat", "/input") == "last words" ? "" : null
        );
        await _daemon.DockerOkAsync("rm", "-f", "app");
    }

    private int Sockets() =>
        new DirectoryInfo($"/proc/{File.ReadAllText(_daemon.PidFile).Trim()}/fd")
            .EnumerateFileSystemInfos()
            .Count(link => link.LinkTarget?.StartsWith("socket:", StringComparison.Ordinal) == true);

    private async Task AttachAndLeaveAsync(string container, string input)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(_daemon.Host["unix://".Length..]));
        await socket.SendAsync(
            Encoding.ASCII.GetBytes(
                $"POST /containers/{container}/attach?stream=1&stdout=1&stdin={(input.Length > 0 ? 1 : 0)} HTTP/1.1\r\n"
                    + "Host: d\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n"
            )
        );
        var head = new byte[1024];
        Assert.StartsWith("HTTP/1.1 101", Encoding.ASCII.GetString(head, 0, await socket.ReceiveAsync(head)), StringComparison.Ordinal);
        await socket.SendAsync(Encoding.ASCII.GetBytes(input));
    }
}
