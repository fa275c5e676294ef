using System.Net.Sockets;
using System.Text;

namespace Swarm.EndToEnd;

/// <summary>Runs the daemon as systemd does with Docker's own unit files: `Type=notify`, `dockerd -H fd://`.</summary>
public sealed class SupervisorTests : IAsyncLifetime
{
    /// <summary>Script that passes a listening socket to a program, like systemd: PATH PROGRAM ARGUMENTS...</summary>
    private const string PassSocket = """
        import os, socket, sys
        listening = socket.socket(socket.AF_UNIX if "/" in sys.argv[1] else socket.AF_INET)
        listening.bind(sys.argv[1] if "/" in sys.argv[1] else ("0.0.0.0", int(sys.argv[1])))
        listening.listen()
        if listening.fileno() != 3:
            os.dup2(listening.fileno(), 3)
        os.set_inheritable(3, True)
        os.environ.update(LISTEN_PID=str(os.getpid()), LISTEN_FDS="1")
        os.execv(sys.argv[2], sys.argv[2:])
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private DaemonEnvironment _environment = null!;

    private string SocketPath => Path.Combine(_environment.Folder, "passed.sock");

    public async ValueTask InitializeAsync() => _environment = await DaemonEnvironment.OpenAsync();

    public async ValueTask DisposeAsync() => await _environment.DisposeAsync();

    [Fact]
    public async Task Inherited_socket_is_served_and_kept_after_the_daemon_exits()
    {
        _environment.Prefix = ["python3", "-c", PassSocket, SocketPath];
        await using (var daemon = await DaemonProcess.RunAsync(_environment, "a", "--bridge=none", "-H", "fd://"))
        {
            var result = await Shell.RunAsync(
                "docker",
                ["version", "--format", "{{.Server.Version}}"],
                ("DOCKER_HOST", "unix://" + SocketPath)
            );
            Assert.Equal(0, result.ExitCode);
        }

        Assert.True(File.Exists(SocketPath)); // systemd owns the socket and uses it to start the next daemon
    }

    [Fact]
    public async Task Inherited_non_loopback_socket_requires_TLS()
    {
        _environment.Prefix = ["python3", "-c", PassSocket, "2375"];
        var daemon = DaemonProcess.Start(_environment, "a", "--bridge=none", "-H", "fd://3");
        Assert.Equal(1, await daemon.ExitAsync());
        Assert.Contains("tcp://0.0.0.0:2375 is not protected by TLS", daemon.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Daemon_fails_without_an_inherited_socket()
    {
        var daemon = DaemonProcess.Start(_environment, "a", "--bridge=none", "-H", "fd://");
        Assert.Equal(1, await daemon.ExitAsync());
        Assert.Contains("no sockets found via socket activation", daemon.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Supervisor_is_notified_of_readiness_keep_alive_and_stop()
    {
        var path = Path.Combine(_environment.Folder, "notify.sock");
        using var supervisor = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        supervisor.Bind(new UnixDomainSocketEndPoint(path));
        _environment.Prefix = ["env", "NOTIFY_SOCKET=" + path, "WATCHDOG_USEC=200000"];
        await using var daemon = DaemonProcess.Start(_environment, "a", "--bridge=none");
        Assert.Equal("READY=1", await ReceiveMessageAsync());
        Assert.Equal(0, (await daemon.DockerAsync("version")).ExitCode); // immediately after READY
        Assert.Equal("WATCHDOG=1", await ReceiveMessageAsync());
        Assert.Equal("WATCHDOG=1", await ReceiveMessageAsync());
        await daemon.SignalAsync("TERM");
        while (await ReceiveMessageAsync() is var message && message != "STOPPING=1")
        {
            Assert.Equal("WATCHDOG=1", message);
        }

        Assert.Equal(0, await daemon.ExitAsync());

        async Task<string> ReceiveMessageAsync()
        {
            using var limit = new CancellationTokenSource(Timeout);
            var buffer = new byte[4096];
            return Encoding.UTF8.GetString(buffer, 0, await supervisor.ReceiveAsync(buffer, limit.Token));
        }
    }
}
