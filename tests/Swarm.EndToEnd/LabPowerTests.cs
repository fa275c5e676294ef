using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Swarm.Lab;
using Swarm.Lab.Processes;
using Swarm.Linux;

namespace Swarm.EndToEnd;

/// <summary>Checks that a lab's nodes go off as machines do.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class LabPowerTests : IAsyncLifetime
{
    private TemporaryLab _test = null!;

    public async ValueTask InitializeAsync() =>
        _test = await TemporaryLab.StartAsync(options => options with { Workers = 1, DiskBytes = 128L << 20 });

    public async ValueTask DisposeAsync() => await _test.DisposeAsync();

    [Theory]
    [InlineData("kill")]
    [InlineData("powercut")]
    [InlineData("wipe")]
    public async Task Node_without_power_closes_no_connection(string fault)
    {
        await SwarmAsync("w1", "run", "-d", "--network", "host", "busybox", "httpd", "-f", "-p", "7000");
        await PrintsAsync("w1", ":7000", "run", "--rm", "--network", "host", "busybox", "netstat", "-ltn");
        using var socket = SocketOn("m1");
        await socket.ConnectAsync(_test.Lab.Address("w1"), 7000);

        await SwarmAsync("m1", "lab", fault, "--lab", _test.Lab.Name, "w1");

        // The link is gone, so a FIN or a reset would have arrived by now.
        Assert.False(socket.Poll(TimeSpan.Zero, SelectMode.SelectRead));

        await _test.Lab.RestartAsync(["w1"], default);
        Assert.False(socket.Poll(TimeSpan.Zero, SelectMode.SelectRead));
        socket.Send([1]);
        Assert.Equal(SocketError.ConnectionReset, Assert.Throws<SocketException>(() => socket.Receive(new byte[1])).SocketErrorCode);
    }

    [Fact]
    public async Task Kernel_of_a_paused_node_answers_only_after_the_pause()
    {
        using var listener = SocketOn("w1");
        listener.Bind(new IPEndPoint(_test.Lab.Address("w1"), 7000));
        listener.Listen();
        using var open = SocketOn("m1");
        using var late = SocketOn("m1");
        await _test.Lab.PauseAsync(["w1"], default, daemonOnly: true);
        await open.ConnectAsync(listener.LocalEndPoint!);
        using var accepted = await listener.AcceptAsync();

        await _test.Lab.PauseAsync(["w1"], default);
        open.Send([1]);
        var connecting = late.ConnectAsync(listener.LocalEndPoint!);
        Assert.False(listener.Poll(TimeSpan.FromMilliseconds(500), SelectMode.SelectRead));
        Assert.Equal(0, accepted.Available);

        await _test.Lab.ResumeAsync(["w1"], default);
        await connecting;
        Assert.Equal(1, accepted.Receive(new byte[1]));
    }

    [Fact]
    public async Task Node_restarts_although_another_mount_namespace_has_copied_its_mounts()
    {
        await SwarmAsync("w1", "run", "-d", "--name", "kept", "busybox", "sleep", "1d");
        await _test.Lab.FlushDiskAsync("w1", default);
        string[] arguments = ["--mount", "--propagation", "private", "sh", "-c", "echo copied; read end"];
        using var holder = Process.Start(
            new ProcessStartInfo("unshare", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true }
        )!;
        await using var input = holder.StandardInput;
        Assert.Equal("copied", await holder.StandardOutput.ReadLineAsync());

        await _test.Lab.PowerCutAsync(["w1"], default);
        await _test.Lab.RestartAsync(["w1"], default);
        await PrintsAsync("w1", "kept", "ps", "-a");
    }

    [Fact]
    public async Task Service_that_restarts_only_on_failure_returns_after_a_stop()
    {
        var create = "service create -d --name web --mode global --restart-condition on-failure busybox sh -c".Split(' ');
        await SwarmAsync("m1", [.. create, "trap 'exit 0' TERM; sleep 1d & wait"]);
        await PrintsAsync("m1", "2/2", "service", "ls");

        await SwarmAsync("m1", "lab", "stop", _test.Lab.Name);
        await SwarmAsync("m1", "lab", "start", _test.Lab.Name);

        await PrintsAsync("m1", "web.", "ps");
        await PrintsAsync("w1", "web.", "ps");
    }

    private Socket SocketOn(string node)
    {
        using var space = NetworkNamespace.Open(Path.Combine(MountTable.NamespaceFolder, _test.Lab.Paths(node).Namespace));
        return space.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = 30_000 });
    }

    private Task<string> PrintsAsync(string node, string text, params string[] arguments)
    {
        var output = "";
        return Waiting.UntilAsync(
            $"{string.Join(' ', arguments)} prints {text}",
            async () =>
            {
                output = await SwarmAsync(node, arguments);
                return output.Contains(text, StringComparison.Ordinal) ? output : null;
            },
            () => output
        );
    }

    private async Task<string> SwarmAsync(string node, params string[] arguments)
    {
        var result = await Shell.RunAsync(LabFixture.Binary, arguments, ("DOCKER_HOST", _test.Lab.Paths(node).DockerHost));
        Assert.True(result.ExitCode == 0, $"swarm {string.Join(' ', arguments)}: {result}");
        return result.Output;
    }
}
