using System.CommandLine;
using Swarm.Cli.OwnCommands;
using Swarm.Commands;
using Swarm.Commands.Text;

namespace Swarm.Tests;

/// <summary>Our own commands and the daemon look like docker's.</summary>
public sealed class HelpTests
{
    private readonly StringWriter _output = new();
    private readonly StringWriter _error = new();

    [Theory]
    [InlineData(
        "backup --help",
        "Usage:  swarm backup [OPTIONS] LOCATION\n\nSave the state",
        "\n\nExamples:\n  swarm backup cluster.backup\n"
    )]
    [InlineData("lab up -h", "Usage:  swarm lab up [OPTIONS] [NAME]\n\n", "\n  -m, --managers ")]
    [InlineData("help lab kill", "Usage:  swarm lab kill [OPTIONS] NODE...\n\n", "\n      --lab name ")]
    [InlineData("lab", "Usage:  swarm lab COMMAND\n\n", "\n\nNetwork Faults:\n  partition   Cut")]
    [InlineData("daemon --help", "Usage:  swarm daemon [OPTIONS]\n\n", "\n  -H, --host list ")]
    [InlineData("help daemon", "Usage:  swarm daemon [OPTIONS]\n\n", "\n      --data-root ")]
    public async Task Help_has_the_layout_of_dockers_commands(string line, string start, string part)
    {
        Assert.Equal(0, await RunAsync(line));
        Assert.StartsWith(start, _output.ToString());
        Assert.Contains(part, _output.ToString());
    }

    [Theory]
    [InlineData(
        "cron ls --all",
        125,
        "unknown flag: --all\n\nUsage:  swarm cron ls [OPTIONS]\n\nRun 'swarm cron ls --help' for more information\n"
    )]
    [InlineData("lab statu", 1, "swarm: unknown command: swarm lab statu (did you mean status?)\n\nUsage:  swarm lab COMMAND\n")]
    public async Task Refusal_has_the_layout_of_dockers_commands(string line, int status, string message)
    {
        Assert.Equal(status, await RunAsync(line));
        Assert.StartsWith(message, _error.ToString());
    }

    [Fact]
    public async Task Help_of_labs_offers_one_way_to_lose_packets()
    {
        Assert.Equal(0, await RunAsync("lab --help"));
        Assert.Contains("\n  link ", _output.ToString());
        Assert.DoesNotContain("\n  loss ", _output.ToString());
    }

    [Fact]
    public void Every_command_has_examples_that_parse()
    {
        var (root, passThrough) = SwarmCommandLine.Build(new CliContext(TextWriter.Null, TextWriter.Null, TimeProvider.System));
        Assert.All(root.Subcommands.Where(command => command.Name != "daemon").SelectMany(WithSubcommands), command =>
        {
            var examples = Manuals.Of(command).Examples;
            Assert.True(examples.Count > 0, $"{PassThroughArguments.CommandLineOf(command)} has no example");
            foreach (var words in examples.Select(example => example.Split(' ')[1..]))
            {
                Assert.Empty(root.Parse(PassThroughArguments.Separate(words, root, passThrough)).Errors);
            }
        });

        static IEnumerable<Command> WithSubcommands(Command command) =>
            command.Hidden ? [] : command.Subcommands.SelectMany(WithSubcommands).Prepend(command);
    }

    private Task<int> RunAsync(string line) => SwarmCommandLine.InvokeAsync(line.Split(' '), (_, _) => Task.FromResult(0), _output, _error);
}
