using System.Text;

namespace Swarm.Cli;

/// <summary>Writes manual pages (section 1) from the descriptions that the help shows.</summary>
internal sealed class ManualPages(string program, CommandTree tree, GlobalOptions options, IReadOnlyList<OwnCommand> ownCommands)
{
    public const string Command = "man";

    /// <summary>Writes one page for the program, each group and each command to an existing or new directory.</summary>
    public void Write(string folder)
    {
        Directory.CreateDirectory(folder);
        Save(folder, program, Root());
        foreach (var group in tree.Groups)
        {
            Save(folder, $"{program}-{group.Name}", Group(group));
            foreach (var entry in group.Commands)
            {
                Save(folder, $"{program}-{group.Name}-{entry.Name}", Of(tree.Find([group.Name, entry.Name])!));
            }
        }

        foreach (var entry in tree.Single)
        {
            Save(folder, $"{program}-{entry.Name}", Of(tree.Find([entry.Name])!));
        }

        foreach (var shortcut in tree.Shortcuts)
        {
            Save(folder, $"{program}-{shortcut.Name}", $".so man1/{program}-{shortcut.Group}-{shortcut.Command}.1\n");
        }

        foreach (var manual in ownCommands.Select(command => command.Manual?.Invoke()).OfType<CommandManual>())
        {
            Write(folder, program, manual);
        }
    }

    private static void Write(string folder, string parent, CommandManual command)
    {
        var path = $"{parent} {command.Name}";
        var page = Begin(path.Replace(' ', '-'), command.Summary, $"{path} {command.Arguments}");
        AddCommands(page, command.Commands.Select(one => (one.Name, one.Summary)));
        AddList(page, "ARGUMENTS", command.Parameters);
        AddList(page, "OPTIONS", command.Options);
        if (command.Examples.Count > 0)
        {
            page.Append(".SH EXAMPLES\n.nf\n").Append(Escape(string.Join('\n', command.Examples))).Append("\n.fi\n");
        }

        Save(folder, path.Replace(' ', '-'), page.ToString());
        foreach (var one in command.Commands)
        {
            Write(folder, path, one);
        }
    }

    private static void Save(string folder, string name, string page) => File.WriteAllText(Path.Combine(folder, name + ".1"), page);

    private string Root()
    {
        var page = Begin(program, "run containers, on this machine or on a cluster", $"{program} [OPTIONS] COMMAND");
        AddCommands(
            page,
            tree.Shortcuts.Select(shortcut => (shortcut.Name, tree.Find([shortcut.Name])!.Command.Summary))
                .Concat(tree.Single.Select(entry => (entry.Name, entry.Create().Summary)))
                .Concat(tree.Groups.Select(group => (group.Name, group.Summary)))
                .Concat(ownCommands.Select(command => (command.Name, command.Summary)))
        );
        AddFlags(page, options.Flags);
        return page.ToString();
    }

    private string Group(CommandGroup group)
    {
        var page = Begin($"{program}-{group.Name}", group.Summary, $"{program} {group.Name} COMMAND");
        AddCommands(page, group.Commands.Select(entry => (entry.Name, entry.Create().Summary)));
        return page.ToString();
    }

    private static string Of(FoundCommand found)
    {
        var page = Begin(found.Path.Replace(' ', '-'), found.Command.Summary, Help.Usage(found));
        if (found.Command.Description != found.Command.Summary)
        {
            page.Append(".SH DESCRIPTION\n").Append(Escape(found.Command.Description)).Append('\n');
        }

        if (found.Aliases.Count > 1)
        {
            page.Append(".SH ALIASES\n").Append(Escape(string.Join(", ", found.Aliases))).Append('\n');
        }

        AddFlags(page, found.Command.Flags);
        return page.ToString();
    }

    private static StringBuilder Begin(string name, string summary, string usage) =>
        new StringBuilder()
            .Append($".TH {name.ToUpperInvariant()} 1 \"\" Swarm\n")
            .Append($".SH NAME\n{Escape(name)} \\- {Escape(summary)}\n")
            .Append($".SH SYNOPSIS\n{Escape(usage)}\n");

    private static void AddCommands(StringBuilder page, IEnumerable<(string Name, string Summary)> commands) =>
        AddList(page, "COMMANDS", [.. commands.Order()]);

    private static void AddFlags(StringBuilder page, Flags.FlagSet flags) => AddList(page, "OPTIONS", Help.Options(flags));

    private static void AddList(StringBuilder page, string title, IReadOnlyList<(string Name, string Text)> entries)
    {
        page.Append(entries.Count > 0 ? $".SH {title}\n" : "");
        foreach (var (name, text) in entries)
        {
            page.Append($".TP\n.B {Escape(name)}\n{Escape(text)}\n");
        }
    }

    /// <summary>Escapes text for troff: backslashes, hyphens, and control characters at the start of a line.</summary>
    private static string Escape(string text)
    {
        var lines = text.Replace("\\", "\\e", StringComparison.Ordinal).Replace("-", "\\-", StringComparison.Ordinal).Split('\n');
        return string.Join('\n', lines.Select(line => line.StartsWith('.') || line.StartsWith('\'') ? "\\&" + line : line));
    }
}
