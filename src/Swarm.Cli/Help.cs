namespace Swarm.Cli;

/// <summary>Writes the help of the program and of docker's commands.</summary>
internal sealed class Help(TextWriter output, string program, int columns, CommandTree tree)
{
    /// <summary>`bake` is short for `buildx bake`.</summary>
    public const string Bake = "bake",
        BakePlugin = "buildx";

    private readonly HelpLayout _layout = new(output, columns);

    /// <param name="plugins">Marked by an asterisk, as in docker's client.</param>
    public void WriteRoot(GlobalOptions options, IReadOnlyList<OwnCommand> ownCommands, IReadOnlyList<InstalledPlugin> plugins)
    {
        var valid = plugins.Where(plugin => ErrorOf(plugin) is null).ToList();
        (string, string)[] bake = valid.Exists(plugin => plugin.Name == BakePlugin) ? [(Bake, "Build from a file")] : [];
        _layout.WriteHead($"{program} [OPTIONS] COMMAND", "Runs containers, on this machine or on a cluster");
        var main = tree.Groups.Where(group => program != "docker" && group.Name is "service" or "stack").ToList();
        var ofSwarm = tree.Shortcuts.Where(shortcut => shortcut.Group == "swarm").ToList();
        _layout.WriteCommands(
            "Main Commands",
            [.. main.Select(Describe), .. ownCommands.Where(command => command.IsOfLab).Select(Describe)]
        );
        _layout.WriteCommands(
            "Common Commands",
            tree.Shortcuts.Where(shortcut => shortcut.IsCommon).Select(Describe).Concat(bake).Concat(tree.Single.Select(Describe))
        );
        _layout.WriteCommands(
            "Management Commands",
            tree.Groups.Where(group => !group.IsOfSwarm && valid.All(plugin => plugin.Name != group.Name))
                .Select(Describe)
                .Concat(valid.Select(plugin => (plugin.Name + "*", plugin.Summary)))
                .Order()
        );
        _layout.WriteCommands(
            "Swarm Commands",
            tree.Groups.Except(main)
                .Where(group => group.IsOfSwarm)
                .Select(Describe)
                .Concat(ofSwarm.Select(Describe))
                .Concat(ownCommands.Where(command => !command.IsOfLab).Select(Describe))
                .Order()
        );
        _layout.WriteCommands("Commands", tree.Shortcuts.Except(ofSwarm).Where(shortcut => !shortcut.IsCommon).Select(Describe).Order());
        _layout.WriteCommands("Invalid Plugins", plugins.Except(valid).Select(plugin => (plugin.Name, ErrorOf(plugin)!)));
        _layout.WriteOptions("Global Options", Options(options.Flags));
        _layout.WriteFoot(program);
    }

    public void WriteGroup(CommandGroup group)
    {
        var commands = group.Commands.Select(Describe).Order().Select(entry => new CommandManual(entry.Item1, entry.Item2, "", [], []));
        _layout.Write($"{program} {group.Name}", new CommandManual(group.Name, group.Summary, "COMMAND", [], [.. commands]));
    }

    public void WriteCommand(FoundCommand found) =>
        _layout.Write(
            found.Path,
            new CommandManual(found.Path, found.Command.Description, Arguments(found), Options(found.Command.Flags), [])
            {
                Aliases = found.Aliases,
            }
        );

    public static string Usage(FoundCommand found) => $"{found.Path} {Arguments(found)}".TrimEnd();

    /// <summary>Returns the flags that are not hidden, with their descriptions.</summary>
    public static IReadOnlyList<(string Name, string Text)> Options(FlagSet flags) =>
        [.. flags.All.Where(flag => !flag.IsHidden).Select(flag => (flag.IsSwitch ? flag.Names : $"{flag.Names} {flag.Type}", Text(flag)))];

    private static string Text(Flag flag) => flag.Default is { } value ? $"{flag.Help} (default {value})" : flag.Help;

    private static string Arguments(FoundCommand found) =>
        (found.Command.Flags.All.Any(flag => !flag.IsHidden) ? "[OPTIONS] " : "") + found.Command.Usage;

    /// <summary>A plugin never replaces a command, except the group that stands in for it.</summary>
    private string? ErrorOf(InstalledPlugin plugin) =>
        tree.Has(plugin.Name) && tree.Group(plugin.Name)?.Plugin != plugin.Name
            ? $"plugin \"{plugin.Name}\" duplicates builtin command"
            : plugin.Error;

    private (string, string) Describe(Shortcut shortcut) => (shortcut.Name, tree.Find([shortcut.Name])!.Command.Summary);

    private static (string, string) Describe(CommandGroup group) => (group.Name, group.Summary);

    private static (string, string) Describe(CommandEntry entry) => (entry.Name, entry.Create().Summary);

    private static (string, string) Describe(OwnCommand command) => (command.Name, command.Summary);
}
