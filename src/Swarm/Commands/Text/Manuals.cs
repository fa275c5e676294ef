using System.CommandLine;
using System.CommandLine.Help;
using System.Globalization;
using Swarm.Cli;
using Swarm.Commands.Daemon;
using Swarm.Daemon.Options;

namespace Swarm.Commands.Text;

/// <summary>Describes our own commands for their help, their manual pages and completion.</summary>
internal static class Manuals
{
    public static CommandManual Of(Command command)
    {
        var path = PassThroughArguments.CommandLineOf(command);
        if (path == DaemonDefaults.Swarm.Program)
        {
            return DaemonCommand.Manual(DaemonDefaults.Swarm);
        }

        var options = OptionsOf(command)
            .Where(option => !option.Hidden && option is not HelpOption)
            .OrderBy(option => option.Name, StringComparer.Ordinal);
        return new CommandManual(
            command.Name,
            command.Description ?? "",
            command.Subcommands.Count > 0 ? "COMMAND" : string.Join(' ', command.Arguments.Select(NameOf).Prepend("[OPTIONS]")),
            [.. options.Select(option => (NameOf(option), TextOf(option)))],
            [.. command.Subcommands.Where(inner => !inner.Hidden).Select(Of)]
        )
        {
            Section = command.Parents.OfType<SectionedCommand>().FirstOrDefault()?.SectionOf(command),
            Parameters =
            [
                .. command
                    .Arguments.Where(argument => argument.Description is not null)
                    .Select(argument =>
                        (
                            argument.HelpName ?? argument.Name,
                            argument.Description + DefaultOf(argument.HasDefaultValue ? argument.GetDefaultValue() : null)
                        )
                    ),
            ],
            Examples = Examples.Of(path),
        };
    }

    /// <summary>Returns the command's options and the recursive ones of its parents.</summary>
    private static IEnumerable<Option> OptionsOf(Command command) =>
        command.Options.Concat(command.Parents.OfType<Command>().SelectMany(OptionsOf).Where(option => option.Recursive));

    private static string NameOf(Argument argument)
    {
        var name = (argument.HelpName ?? argument.Name) + (argument.Arity.MaximumNumberOfValues > 1 ? "..." : "");
        return argument.Arity.MinimumNumberOfValues > 0 ? name : $"[{name}]";
    }

    private static string NameOf(Option option)
    {
        var names = string.Join(", ", option.Aliases.Append(option.Name));
        return option.ValueType == typeof(bool) ? names : $"{names} {option.HelpName ?? option.Name.TrimStart('-')}";
    }

    private static string TextOf(Option option) => option.Description + DefaultOf(option.HasDefaultValue ? option.GetDefaultValue() : null);

    private static string DefaultOf(object? value) =>
        value switch
        {
            string { Length: > 0 } text => $" (default \"{text}\")",
            int number => string.Create(CultureInfo.InvariantCulture, $" (default {number})"),
            _ => "",
        };
}
