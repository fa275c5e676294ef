namespace Swarm.Cli;

/// <param name="Names">The command's name, then its aliases within the group.</param>
internal sealed record CommandEntry(string[] Names, Func<Command> Create)
{
    public CommandEntry(string name, Func<Command> create)
        : this([name], create) { }

    public string Name => Names[0];

    /// <summary>Replaces <see cref="Create"/> under the name docker, for a command with other arguments or defaults there.</summary>
    public Func<Command>? CreateForDocker { get; init; }
}

/// <summary>Commands for one kind of object, such as docker container.</summary>
/// <param name="IsOfSwarm">Whether the help lists the group under "Swarm Commands".</param>
/// <param name="Plugin">
/// A plugin of docker's client. If installed, it runs the group's commands that are missing here, or all of them if it
/// has the group's name.
/// </param>
internal sealed record CommandGroup(
    string Name,
    string Summary,
    IReadOnlyList<CommandEntry> Commands,
    bool IsOfSwarm = false,
    string? Plugin = null
)
{
    public CommandEntry? Find(string name) => Commands.FirstOrDefault(entry => entry.Names.Contains(name));
}

/// <summary>A top-level alias of a group's command, such as docker ps for docker container ls.</summary>
/// <param name="IsCommon">Whether the help lists it under "Common Commands".</param>
internal sealed record Shortcut(string Name, string Group, string Command, bool IsCommon = false);

/// <summary>The command that a command line selects.</summary>
/// <param name="Path">The words up to the command, such as docker container rm.</param>
/// <param name="Rest">The words after them.</param>
internal sealed record FoundCommand(Command Command, string Path, IReadOnlyList<string> Aliases, IReadOnlyList<string> Rest);

/// <summary>Looks commands up by name. Creates only the one that runs.</summary>
/// <param name="program">docker or swarm.</param>
internal sealed partial class CommandTree(string program)
{
    private static readonly string[] ClusterCommands = ["init", "join", "join-token", "leave", "update", "ca", "unlock", "unlock-key"];

    public IReadOnlyList<CommandGroup> Groups => AllGroups;

    /// <summary>
    /// Top-level aliases. `swarm init` stands for docker's `swarm init`, so `swarm update` changes the cluster rather than
    /// a container.
    /// </summary>
    public IReadOnlyList<Shortcut> Shortcuts { get; } =
        program == "docker"
            ? AllShortcuts
            :
            [
                .. AllShortcuts.Where(shortcut => !ClusterCommands.Contains(shortcut.Name)),
                .. ClusterCommands.Select(name => new Shortcut(name, "swarm", name)),
            ];

    /// <summary>Commands that belong to no group.</summary>
    public IReadOnlyList<CommandEntry> Single => SingleCommands;

    /// <summary>Returns whether the first word of a command line is one of docker's.</summary>
    public bool Has(string word) =>
        SingleCommands.Any(entry => entry.Name == word) || Shortcuts.Any(shortcut => shortcut.Name == word) || Group(word) is not null;

    public CommandGroup? Group(string name) => AllGroups.FirstOrDefault(group => group.Name == name);

    /// <summary>Returns the command at the start of <paramref name="words"/>, or `null`.</summary>
    public FoundCommand? Find(IReadOnlyList<string> words)
    {
        if (words.Count == 0)
        {
            return null;
        }

        if (SingleCommands.FirstOrDefault(entry => entry.Name == words[0]) is { } single)
        {
            return new FoundCommand(single.Create(), $"{program} {words[0]}", [], [.. words.Skip(1)]);
        }

        if (Migration.ImportCommand.IsMeant(words))
        {
            return Found(Group("system")!, "import", $"{program} system import", [.. words.Skip(1)]);
        }

        if (Shortcuts.FirstOrDefault(shortcut => shortcut.Name == words[0]) is { } shortcut)
        {
            var found = Found(Group(shortcut.Group)!, shortcut.Command, $"{program} {words[0]}", [.. words.Skip(1)]);
            return program != "docker" && shortcut.Name == "top"
                ? found with
                {
                    Command = Overview.OverviewCommand.Around(found.Command),
                    Aliases = [],
                }
                : found;
        }

        return words.Count > 1 && Group(words[0]) is { } group && group.Find(words[1]) is not null
            ? Found(group, words[1], $"{program} {words[0]} {words[1]}", [.. words.Skip(2)])
            : null;
    }

    private FoundCommand Found(CommandGroup group, string name, string path, IReadOnlyList<string> rest)
    {
        var entry = group.Find(name)!;
        var aliases = entry
            .Names.Select(alias => $"{program} {group.Name} {alias}")
            .Concat(
                Shortcuts
                    .Where(shortcut => shortcut.Group == group.Name && entry.Names.Contains(shortcut.Command))
                    .Select(shortcut => $"{program} {shortcut.Name}")
            );
        var create = program == "docker" ? entry.CreateForDocker ?? entry.Create : entry.Create;
        return new FoundCommand(create(), path, [.. aliases], rest);
    }
}
