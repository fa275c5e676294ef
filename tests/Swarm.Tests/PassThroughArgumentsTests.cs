using System.CommandLine;
using Swarm.Cli.OwnCommands;
using Swarm.Commands;

namespace Swarm.Tests;

public sealed class PassThroughArgumentsTests
{
    [Theory]
    [InlineData("lab shell m1 ip -4 addr", "lab shell -- m1 ip -4 addr")]
    [InlineData("lab shell --lab demo m1 ip -4 addr", "lab shell --lab demo -- m1 ip -4 addr")]
    [InlineData("lab clock m1 -1h", "lab clock m1 -1h")]
    public void Arguments_of_a_command_for_a_node_are_not_parsed_as_options(string typed, string parsed)
    {
        var (root, own) = SwarmCommandLine.Build(new CliContext(TextWriter.Null, TextWriter.Null, TimeProvider.System));
        Assert.Equal(parsed, string.Join(' ', PassThroughArguments.Separate(typed.Split(' '), root, own)));
    }
}
