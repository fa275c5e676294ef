using Swarm.Cli;
using Swarm.Cli.Flags;
using Swarm.Cli.OwnCommands;
using Swarm.Cli.Sessions;
using Swarm.Daemon.Options;

namespace Swarm.Architecture.Tests.Promise;

/// <summary>Lists the commands of the program under all of their names, with their flags.</summary>
internal static class CommandList
{
    private const string Exists = "(command)";

    public static HashSet<(string Command, string Flag)> All()
    {
        var own = SwarmCommandLine.Build(new CliContext(TextWriter.Null, TextWriter.Null, TimeProvider.System)).Root;
        var daemon = DaemonFlags.All.SelectMany(flag => Names(flag.Name, flag.Short, flag.Kind == FlagKind.Bool));
        return
        [
            .. OfDocker(),
            .. OfOwn("swarm", own),
            .. daemon.Select(flag => ("swarm daemon", flag)),
            .. Names(new GlobalOptions().Flags).Select(flag => ("swarm", flag)),
        ];
    }

    /// <summary>The flags are listed once, for a command's first name. Its other names refer to that.</summary>
    private static IEnumerable<(string, string)> OfDocker()
    {
        var tree = new CommandTree("swarm");
        var entries = tree.Groups.SelectMany(group => group.Commands, (group, entry) => (Prefix: $"swarm {group.Name} ", Entry: entry));
        foreach (var (prefix, entry) in entries.Concat(tree.Single.Select(entry => ("swarm ", entry))))
        {
            foreach (var part in Names(entry.Create().Flags).Concat(entry.Names.Skip(1).Select(name => $"(also {name})")).Append(Exists))
            {
                yield return (prefix + entry.Name, part);
            }
        }

        foreach (var program in new[] { "swarm", "docker" })
        {
            foreach (var shortcut in new CommandTree(program).Shortcuts)
            {
                yield return ($"swarm {shortcut.Group} {shortcut.Command}", $"(also {program} {shortcut.Name})");
            }
        }
    }

    private static IEnumerable<(string, string)> OfOwn(string path, System.CommandLine.Command command)
    {
        var options = command.Options.Where(option => option.Name is not ("--help" or "--version"));
        var names = options.SelectMany(
            option => option.Aliases.Append(option.Name),
            (option, name) => Spelled(name, option.ValueType == typeof(bool))
        );
        var parts = names.Concat(command.Aliases.Select(name => $"(also {name})")).Append(Exists);
        return parts.Select(part => (path, part)).Concat(command.Subcommands.SelectMany(child => OfOwn($"{path} {child.Name}", child)));
    }

    private static IEnumerable<string> Names(FlagSet flags) =>
        flags.All.SelectMany(flag => Names(flag.Name, flag.Shorthand, flag.IsSwitch));

    private static string[] Names(string name, char? letter, bool isSwitch) =>
        letter is null ? [Spelled("--" + name, isSwitch)] : [Spelled("--" + name, isSwitch), Spelled($"-{letter}", isSwitch)];

    private static string Spelled(string name, bool isSwitch) => isSwitch ? name : name + " VALUE";
}
