using System.Diagnostics;
using System.Text;

namespace Swarm.Cli.Tests;

public sealed class CompletionTests
{
    [Fact]
    public async Task Bash_inserts_names_with_quotes()
    {
        var script = $$"""
            swarm() { printf '%s\n' 'z$(touch${IFS}HM)' '*' :4; }
            {{CompletionScripts.For("bash", "swarm")}}
            COMP_WORDS=(swarm stack ps '') COMP_CWORD=3
            _swarm_complete
            printf '%s\n' "${COMPREPLY[@]}"
            """;
        using var bash = Process.Start(new ProcessStartInfo("bash", ["-c", script]) { RedirectStandardOutput = true })!;
        Assert.Equal([@"z\$\(touch\$\{IFS\}HM\)", @"\*", ""], (await bash.StandardOutput.ReadToEndAsync()).Split('\n'));
    }

    [Theory]
    [InlineData("lab u", "up\tStart\n:4\n")]
    [InlineData("lab up try --w", "--workers\tCount\n:4\n")]
    [InlineData("lab up ", ":0\n")]
    public async Task Subcommands_and_flags_of_own_commands_are_completed(string line, string expected)
    {
        var up = new CommandManual("up", "Start", "[NAME]", [("-w, --workers int", "Count"), ("--offline", "")], []);
        var lab = new OwnCommand("lab", "", (_, _) => Task.FromResult(1)) { Manual = () => new("lab", "", "COMMAND", [], [up]) };
        using var output = new MemoryStream();
        var streams = new StandardStreams(Stream.Null, output, Stream.Null);
        await new CommandLine("swarm", [lab]).RunAsync(["__complete", .. line.Split(' ')], streams, TimeProvider.System, default);
        Assert.Equal(expected, Encoding.UTF8.GetString(output.ToArray()));
    }
}
