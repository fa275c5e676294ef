using System.Net.Sockets;
using Swarm.Lab;
using Swarm.Lab.Processes;
using Swarm.Linux;

namespace Swarm.EndToEnd;

/// <summary>Checks that a lab's nodes go off as machines do.</summary>
[Collection(nameof(Alone))]
[Trait(Needs.Name, Needs.Native)]
public sealed class LabPowerTests : IAsyncLifetime
{
    private TemporaryLab _test = null!;

    public async Task InitializeAsync() =>
        _test = await TemporaryLab.StartAsync(options => options with { Workers = 1, DiskBytes = 128L << 20 });

    public async Task DisposeAsync() => await _test.DisposeAsync();

    [Theory]
    [InlineData("kill")]
    [InlineData("powercut")]
    [InlineData("wipe")]
    public async Task Node_without_power_closes_no_connection(string fault)
    {
        await SwarmAsync("w1", "run", "-d", "--network", "host", "busybox", "httpd", "-f", "-p", "7000");
        await PrintsAsync("w1", ":7000", "run", "--rm", "--network", "host", "busybox", "netstat", "-ltn");
        using var space = NetworkNamespace.Open(Path.Combine(MountTable.NamespaceFolder, _test.Lab.Paths("m1").Namespace));
        using var socket = space.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        await socket.ConnectAsync(_test.Lab.Address("w1"), 7000);

        await SwarmAsync("m1", "lab", fault, "--lab", _test.Lab.Name, "w1");

        // The link is gone, so a FIN or a reset would have arrived by now.
        Assert.False(socket.Poll(TimeSpan.Zero, SelectMode.SelectRead));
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
