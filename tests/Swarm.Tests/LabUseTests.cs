using System.CommandLine;
using Swarm.Cli.OwnCommands;
using Swarm.Commands.Labs;
using Swarm.Lab;
using Swarm.Lab.State;
using Swarm.Lab.Tests;

namespace Swarm.Tests;

public sealed class LabUseTests : IDisposable
{
    private readonly TemporaryHost _folders = new();
    private readonly StringWriter _output = new();
    private readonly StringWriter _error = new();

    public LabUseTests()
    {
        var store = new LabStore(_folders.Host);
        store.Save(Records.Lab() with { Name = "one" });
        store.Save(Records.Lab() with { Name = "two" });
    }

    public void Dispose() => _folders.Dispose();

    [Theory]
    [InlineData("use two/m2")]
    [InlineData("use m2 --lab two")]
    public async Task Node_of_a_lab_is_selected(string typed)
    {
        Assert.Equal(0, await RunAsync(typed));
        Assert.Equal($"export DOCKER_HOST={_folders.Host.Paths("two", "m2").DockerHost}", _output.ToString().Trim());
    }

    [Theory]
    [InlineData("use two", "lab two has no running nodes")]
    [InlineData("use two/m9", "lab two has no node 'm9'")]
    [InlineData("use three/m1", "there is no lab 'three'")]
    public async Task Failure_names_the_lab(string typed, string message)
    {
        Assert.NotEqual(0, await RunAsync(typed));
        Assert.Contains(message, _error.ToString(), StringComparison.Ordinal);
        Assert.Equal("", _output.ToString());
    }

    [Fact]
    public async Task Commands_work_on_the_lab_in_use_but_removal_asks_for_a_name()
    {
        var host = _folders.Host.Paths("two", "m1").DockerHost;
        Assert.Equal(0, await RunAsync("use m2", host));
        Assert.Equal($"export DOCKER_HOST={_folders.Host.Paths("two", "m2").DockerHost}", _output.ToString().Trim());
        Assert.NotEqual(0, await RunAsync("down", host));
        Assert.Contains("several labs found (one, two)", _error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Newest_lab_is_current_until_another_is_selected()
    {
        var store = new LabStore(_folders.Host);
        store.Save(Records.Lab() with { Name = "newest", Created = DateTimeOffset.UnixEpoch.AddDays(1) });
        Assert.Equal("newest", store.Current);
        Assert.Equal(0, await RunAsync("use one/m1"));
        Assert.Equal("one", store.Current);
        Assert.Equal(0, await RunAsync("use m2"));
        Assert.EndsWith(
            $"export DOCKER_HOST={_folders.Host.Paths("one", "m2").DockerHost}\n",
            _output.ToString(),
            StringComparison.Ordinal
        );
        store.Delete("one");
        Assert.Equal((null, "newest"), (store.Selected, store.Current));
    }

    [Fact]
    public async Task Failed_selection_selects_nothing()
    {
        Assert.NotEqual(0, await RunAsync("use one/m9"));
        Assert.Null(new LabStore(_folders.Host).Selected);
    }

    /// <summary>Otherwise, a shell that evaluates the output would continue with this machine's own engine.</summary>
    [Theory]
    [InlineData("lab", "use", "no-such-lab/m1")]
    [InlineData("lab", "use", "too", "many")]
    [InlineData("lab", "up", "Invalid_Name")]
    [InlineData("lab", "up", "--disk", "huge")]
    public async Task Output_for_a_shell_selects_no_engine_after_a_failure(params string[] typed)
    {
        Assert.NotEqual(0, await SwarmCommandLine.InvokeAsync(typed, (_, _) => Task.FromResult(0), _output, _error));
        Assert.Equal(LabContext.SettingAfterFailure, _output.ToString().Trim());
    }

    [Fact]
    public async Task After_a_failed_selection_only_use_falls_back_to_the_current_lab()
    {
        Assert.NotEqual(0, await RunAsync("status", LabContext.NoLab));
        Assert.StartsWith("no lab is selected", _error.ToString(), StringComparison.Ordinal);
        Assert.Equal(0, await RunAsync("use m1", LabContext.NoLab));
    }

    [Fact]
    public async Task Missing_argument_is_named()
    {
        Assert.NotEqual(0, await SwarmCommandLine.InvokeAsync(["lab", "kill"], (_, _) => Task.FromResult(0), _output, _error));
        Assert.Contains("NODE is missing", _error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Command_without_root_and_without_a_session_suggests_sudo()
    {
        Assert.NotEqual(0, await RunAsync("use one/m1", isRoot: false));
        Assert.Equal("'swarm lab use' needs root or HOME: run it with sudo", _error.ToString().Trim());
    }

    private Task<int> RunAsync(string typed, string? dockerHost = null, bool isRoot = true)
    {
        var cli = new CliContext(_output, _error, TimeProvider.System) { IsExpected = e => e is LabException };
        var context = new LabContext(cli, _folders.Host)
        {
            DockerHost = dockerHost,
            IsRoot = isRoot,
            Session = null,
        };
        return new Command("lab")
        {
            context.Name,
            LabViewCommands.Use(context),
            LabViewCommands.Status(context),
            LabLifeCommands.Down(context),
        }
            .Parse(typed)
            .InvokeAsync();
    }
}
