using System.Diagnostics;
using System.Text;
using Swarm.Architecture.Tests;
using Swarm.Cli;
using Swarm.Cli.OwnCommands;
using Swarm.Commands.Text;

namespace Swarm.Tests;

/// <summary>Generates the page of commands from the help, and asks docker's client what it lacks. SWARM_RECORD=1 writes the page.</summary>
public sealed class CommandsPageTests
{
    private const string Introduction = """
        <!-- Generated: SWARM_RECORD=1 ./test Swarm.Tests -k CommandsPageTests -->
        # Commands and flags that Docker lacks

        `swarm` has the commands of Docker 28's client. This page lists what it adds. `swarm COMMAND --help` also shows the flags that both have.
        The daemon, builds and shell completion are in [the manual](../README.md).

        """;

    /// <summary>Most of our own commands have one of these rows, so the page has each only once.</summary>
    private static readonly (string Name, string Text)[] Shared = [OptionOf("doctor", "-H, --host host"), OptionOf("lab", "--lab name")];

    private readonly StringBuilder _page = new(Introduction);

    [Fact]
    public void Page_of_commands_is_current()
    {
        Requires.DockerClient28();
        _page.Append("\n## Additions to Docker's commands\n");
        var tree = new CommandTree("swarm");
        foreach (var group in tree.Groups.Where(group => group.Plugin is null).OrderBy(group => group.Name))
        {
            // Docker's builds take their flags from a plugin.
            foreach (var name in group.Commands.Select(entry => entry.Name).Except(["build"]).Order())
            {
                AddDifference(tree, [group.Name, name]);
            }
        }

        foreach (var entry in tree.Single)
        {
            AddDifference(tree, [entry.Name]);
        }

        var top = tree.Find(["top"])!;
        Add(top.Path, $"`{Help.Usage(top)}`\n\n{top.Command.Description}", Help.Options(top.Command.Flags));

        _page.Append("\n## Swarm's own commands\n");
        _page.Append("\nThe tables below leave out two flags. All these commands take `--host`.");
        _page.Append(" Those of `lab`, and `chaos fault`, also take `--lab`.\n");
        AddTable(Shared);
        foreach (var command in OwnCommands().Where(command => command.Name != "daemon").OrderBy(command => command.Name))
        {
            AddOwn("swarm", command);
        }

        var path = Path.Combine(Repository.Root, "docs/reference/commands.md");
        if (Environment.GetEnvironmentVariable("SWARM_RECORD") == "1")
        {
            File.WriteAllText(path, _page.ToString());
        }

        Assert.Equal(_page.ToString(), File.ReadAllText(path));
    }

    private static IEnumerable<CommandManual> OwnCommands() =>
        SwarmCommandLine
            .Build(new CliContext(TextWriter.Null, TextWriter.Null, TimeProvider.System))
            .Root.Subcommands.Where(command => !command.Hidden)
            .Select(Manuals.Of);

    private static (string Name, string Text) OptionOf(string name, string flag) =>
        OwnCommands().Single(command => command.Name == name).Options.Single(option => option.Name == flag);

    private static string DockerHelp(string[] words)
    {
        var start = new ProcessStartInfo("docker", ["--config", "/nonexistent", "--host", "unix:///nonexistent", .. words, "--help"])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var docker = Process.Start(start)!;
        return docker.StandardOutput.ReadToEnd() + docker.StandardError.ReadToEnd();
    }

    private static string Cell(string text) => text.Replace("|", "\\|").Replace("<", "\\<").Replace('\n', ' ');

    private void AddDifference(CommandTree tree, string[] words)
    {
        var (found, help) = (tree.Find(words)!, DockerHelp(words));
        var options = Help.Options(found.Command.Flags);
        if (!help.Contains($"docker {string.Join(' ', words)}", StringComparison.Ordinal))
        {
            Add(found.Path, $"`{Help.Usage(found)}`\n\n{found.Command.Description}", options);
        }
        else if (options.Where(option => IsUnknown(option.Name)).ToList() is [_, ..] added)
        {
            Add(found.Path, "Docker has this command, without these flags.", added);
        }

        // Docker's help hides some of the flags that it accepts.
        bool IsUnknown(string names)
        {
            var flag = names.Split(' ').First(word => word.StartsWith("--", StringComparison.Ordinal));
            return !help.Contains($" {flag} ", StringComparison.Ordinal)
                && DockerHelp([.. words, flag + "=1"]).Contains("unknown flag", StringComparison.Ordinal);
        }
    }

    private void AddOwn(string parent, CommandManual command)
    {
        var path = $"{parent} {command.Name}";
        if (command.Commands.Count == 0)
        {
            Add(path, $"`{path} {command.Arguments}`\n\n{command.Summary}", [.. command.Parameters, .. command.Options.Except(Shared)]);
        }

        foreach (var inner in command.Commands)
        {
            AddOwn(path, inner);
        }
    }

    private void Add(string title, string text, IReadOnlyList<(string Name, string Text)> rows)
    {
        _page.Append($"\n### {title}\n\n{text}\n");
        AddTable(rows);
    }

    private void AddTable(IReadOnlyList<(string Name, string Text)> rows)
    {
        _page.Append(rows.Count > 0 ? "\n| flag or argument | meaning |\n|---|---|\n" : "");
        foreach (var row in rows)
        {
            _page.Append($"| `{Cell(row.Name)}` | {Cell(row.Text)} |\n");
        }
    }
}
