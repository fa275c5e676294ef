using System.CommandLine;
using System.CommandLine.Parsing;
using Swarm.Cli.OwnCommands;

namespace Swarm.Commands.Chaos;

/// <summary>Any number of words, then `--` and another command line.</summary>
internal sealed class TrailingCommand(Argument<string[]> words, string description, bool isRequired)
{
    /// <summary>It only appears in the help, because the parser gives all values to the argument before it.</summary>
    public Argument<string[]> Argument { get; } = new("-- COMMAND") { Description = description, Arity = ArgumentArity.ZeroOrMore };

    /// <exception cref="CommandException">A required part is missing.</exception>
    public (string[] Words, string[] Command) Read(ParseResult parsed)
    {
        var all = parsed.GetValue(words) ?? [];
        var trailing = parsed.Tokens.SkipWhile(token => token.Type != TokenType.DoubleDash).Skip(1).Count();
        if (all.Length - trailing < words.Arity.MinimumNumberOfValues)
        {
            throw new CommandException("an argument before '--' is missing", CliContext.UsageError);
        }

        if ((trailing == 0 && isRequired) || all[^trailing..] is ["", ..])
        {
            throw new CommandException("the command is missing: write it after '--'", CliContext.UsageError);
        }

        return (all[..^trailing], all[^trailing..]);
    }
}
