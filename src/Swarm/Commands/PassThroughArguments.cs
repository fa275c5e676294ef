using System.CommandLine;

namespace Swarm.Commands;

/// <summary>
/// Prepares arguments for System.CommandLine, which differs from docker in two points. In `swarm lab shell m1 ip -4
/// addr`, everything from m1 on is passed through, so `--` is inserted before it. An unknown flag is an error, and not
/// taken for an argument.
/// </summary>
internal static class PassThroughArguments
{
    /// <param name="passThrough">Commands whose arguments end with another command line.</param>
    /// <exception cref="UnknownFlagException">A flag is unknown.</exception>
    public static string[] Separate(string[] args, Command root, IReadOnlySet<Command> passThrough)
    {
        var command = root;
        var options = new List<Option>(root.Options);
        for (var i = 0; i < args.Length; i++)
        {
            var argument = args[i];
            if (argument == "--")
            {
                return args;
            }

            if (IsNegativeNumber(argument) && !passThrough.Contains(command))
            {
                continue;
            }

            if (argument.StartsWith('-') && argument.Length > 1)
            {
                i += ValueFollows(argument, options, command) ? 1 : 0;
            }
            else if (command.Subcommands.FirstOrDefault(c => c.Name == argument || c.Aliases.Contains(argument)) is { } inner)
            {
                // A parent's options apply to its subcommands only if they are recursive.
                options = [.. options.Where(o => o.Recursive), .. inner.Options];
                command = inner;
            }
            else if (passThrough.Contains(command))
            {
                return [.. args[..i], "--", .. args[i..]];
            }
        }

        return args;
    }

    /// <summary>Returns whether the argument is a value such as `-1h`. No flag begins with a digit.</summary>
    private static bool IsNegativeNumber(string argument) => argument.Length > 1 && argument[0] == '-' && char.IsAsciiDigit(argument[1]);

    /// <summary>
    /// Returns whether the option's value is the next argument: true for `--name x` and `-e x`, false for `--name=x`,
    /// `-ex` and switches.
    /// </summary>
    private static bool ValueFollows(string argument, List<Option> options, Command command)
    {
        var name = argument.Split('=', 2)[0];
        var option = Find(name, options);
        if (option is null && !argument.StartsWith("--", StringComparison.Ordinal))
        {
            // -dq means -d -q, and -eA=b means -e A=b.
            name = argument[..2];
            option = Find(name, options);
            if (option is not null)
            {
                return false;
            }
        }

        if (option is null)
        {
            throw new UnknownFlagException(name, command);
        }

        return !argument.Contains('=', StringComparison.Ordinal) && option.Arity.MinimumNumberOfValues > 0;
    }

    /// <summary>Returns the words that select a command, such as swarm lab up.</summary>
    internal static string CommandLineOf(Command command) => string.Join(' ', PathOf(command).Prepend("swarm"));

    private static Option? Find(string name, List<Option> options) =>
        options.FirstOrDefault(o => o.Name == name || o.Aliases.Contains(name));

    /// <summary>Returns the command's path without the root, outermost command first.</summary>
    internal static IEnumerable<string> PathOf(Command command)
    {
        var names = new Stack<string>();
        for (Symbol? symbol = command; symbol is Command c and not RootCommand; symbol = c.Parents.FirstOrDefault())
        {
            names.Push(c.Name);
        }

        return names;
    }
}

/// <summary>A command line has a flag that its command lacks.</summary>
internal sealed class UnknownFlagException(string flag, Command command) : Exception($"unknown flag: {flag}")
{
    public Command Command { get; } = command;
}
