using Swarm.Daemon.Options;

namespace Swarm.Tests;

public sealed class CommandLineTests
{
    private readonly StringWriter _output = new();
    private readonly StringWriter _error = new();

    [Theory]
    [InlineData("lab kill")]
    [InlineData("lab cut")]
    [InlineData("lab loss")]
    [InlineData("lab move")]
    [InlineData("lab powercut")]
    [InlineData("registry user add --expires soon ann")]
    [InlineData("registry rm untagged")]
    public async Task Invalid_command_line_exits_with_125_and_prints_an_error(string typed)
    {
        Assert.Equal(125, await RunAsync(typed.Split(' ')));
        Assert.NotEqual("", _error.ToString());
        Assert.Equal("", _output.ToString());
    }

    [Fact]
    public async Task Own_commands_have_manual_pages()
    {
        var folder = Directory.CreateTempSubdirectory("man-").FullName;
        Assert.Equal(0, await SwarmCommandLine.InvokeAsync(["man", folder], (_, _) => Task.FromResult(1), _output, _error));
        Assert.Contains("swarm proxy renew [OPTIONS] HOST...", File.ReadAllText(Path.Combine(folder, "swarm-proxy-renew.1")));
        Assert.Contains(@".B \-\-port port", File.ReadAllText(Path.Combine(folder, "swarm-ui.1")));
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task Daemon_flags_are_passed_to_the_handler()
    {
        DaemonOptions? received = null;
        var exitCode = await SwarmCommandLine.InvokeAsync(
            [
                "daemon",
                "-H",
                "unix:///run/a.sock",
                "-H",
                "tcp://127.0.0.1:2375",
                "--data-root",
                "/data",
                "--exec-root",
                "/run/x",
                "--cgroup-parent",
                "/swarm-a/m1",
                "-D",
            ],
            (options, _) =>
            {
                received = options;
                return Task.FromResult(7);
            },
            _output,
            _error
        );
        Assert.Equal(7, exitCode);
        Assert.Equal(["unix:///run/a.sock", "tcp://127.0.0.1:2375"], received!.Hosts);
        Assert.Equal(
            ("/data", "/run/x", "swarm-a/m1", true),
            (received.DataRoot, received.ExecRoot, received.CgroupParent, received.Debug)
        );
    }

    private Task<int> RunAsync(string[] args) => SwarmCommandLine.InvokeAsync(args, (_, _) => Task.FromResult(0), _output, _error);
}
