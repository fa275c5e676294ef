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
    public async Task Host_selects_its_lab_before_the_environment_does()
    {
        var (one, two) = (_folders.Host.Paths("one", "m1").DockerHost, _folders.Host.Paths("two", "m1").DockerHost);
        Assert.Equal(0, await RunAsync($"use m2 -H {one}", two));
        Assert.Equal($"export DOCKER_HOST={_folders.Host.Paths("one", "m2").DockerHost}", _output.ToString().Trim());
    }

    [Fact]
    public async Task Lab_that_is_gone_is_not_replaced_by_another()
    {
        Assert.NotEqual(0, await RunAsync("status", _folders.Host.Paths("gone", "m1").DockerHost));
        Assert.StartsWith("DOCKER_HOST points to lab gone", _error.ToString(), StringComparison.Ordinal);
        Assert.Equal(0, await RunAsync("down gone"));
        Assert.Equal(["one", "two"], new LabStore(_folders.Host).Names());
    }

    [Theory]
    [InlineData("status one --lab two", "names several labs (one, two)")]
    [InlineData("down one --lab two", "names several labs (one, two)")]
    [InlineData("down one --all", "--all removes every lab")]
    [InlineData("status -H unix:///run/other.sock", "is no node of a lab")]
    [InlineData("up three -H unix:///run/other.sock", "this lab has none")]
    [InlineData("up three --cpus w9=1", "--cpus names 'w9'")]
    [InlineData("up three --memory 1m", "at least 128m")]
    [InlineData("start w1", "use 'swarm lab restart w1'")]
    [InlineData("down w1", "use 'swarm lab rm w1'")]
    [InlineData("rm two", "use 'swarm lab down two'")]
    [InlineData("partition m1,m2 m3", "write 'm1,m2 / m3' for 2 groups, or 'm1,m2,m3' for one")]
    [InlineData("link --loss 1", "write 1% or 100%")]
    public async Task Ambiguous_or_mistaken_line_is_refused_with_advice(string typed, string advice)
    {
        Assert.NotEqual(0, await RunAsync(typed));
        Assert.Contains(advice, _error.ToString(), StringComparison.Ordinal);
        Assert.Equal(["one", "two"], new LabStore(_folders.Host).Names());
    }

    [Theory]
    [InlineData("lab unpause", "resume")]
    [InlineData("lab list", "ls")]
    [InlineData("lab disk-full", "fill")]
    [InlineData("lab kill-daemon", "kill --daemon-only")]
    public async Task Word_of_another_tool_leads_to_the_command(string typed, string meant)
    {
        Assert.NotEqual(0, await SwarmCommandLine.InvokeAsync(typed.Split(' '), (_, _) => Task.FromResult(0), _output, _error));
        Assert.Contains($"(did you mean {meant}?)", _error.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("lab down", "two")]
    [InlineData("lab kill --lab", "two")]
    [InlineData("lab kill --lab one m1", "w2")]
    [InlineData("lab use", "m3")]
    [InlineData("chaos fault", "power-cut")]
    public void Completion_knows_labs_nodes_and_faults(string typed, string offered)
    {
        var cli = new CliContext(_output, _error, TimeProvider.System);
        var candidates = new LabCandidates(new LabContext(cli, _folders.Host), SwarmCommandLine.Build(cli).Root);
        Assert.Contains(offered, candidates.After(typed.Split(' ')));
    }

    [Fact]
    public void Each_list_has_a_format()
    {
        var root = SwarmCommandLine.Build(new CliContext(_output, _error, TimeProvider.System)).Root;
        var lists = Below(root).Where(command => command.Name is "ls" or "history" or "status" or "endpoints").ToList();
        Assert.NotEmpty(lists);
        Assert.All(lists, list => Assert.Contains(list.Options, option => option.Name == "--format"));

        static IEnumerable<Command> Below(Command command) => command.Subcommands.SelectMany(Below).Append(command);
    }

    [Theory]
    [InlineData("{{.Node}}:{{.Machine}}", 0, "m1:off\n")]
    [InlineData("json", 0, "\"DaemonPID\":\"-\"")]
    [InlineData("{{.Node", 1, "failed to parse template")]
    public async Task Status_takes_a_format(string format, int status, string text)
    {
        Assert.Equal(status, await RunAsync($"status one --format {format}"));
        Assert.Contains(text, $"{_output}{_error}", StringComparison.Ordinal);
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
            cli.Host,
            LabLifeCommands.Start(context),
            LabLifeCommands.Remove(context),
            LabLifeCommands.Up(context),
            LabNetworkCommands.Partition(context),
            LabNetworkCommands.Link(context),
            LabViewCommands.Use(context),
            LabViewCommands.Status(context),
            LabLifeCommands.Down(context),
        }
            .Parse(typed)
            .InvokeAsync();
    }
}
