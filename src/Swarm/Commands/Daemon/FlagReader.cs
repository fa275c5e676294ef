using Swarm.Cli.Flags;
using Swarm.Daemon.Options;

namespace Swarm.Commands.Daemon;

/// <summary>
/// Reads dockerd's command line with the parser of docker's commands, which has the grammar and the messages of pflag.
/// System.CommandLine supports neither (decision 0030).
/// </summary>
public sealed class FlagReader(IReadOnlyList<DaemonFlag> flags)
{
    /// <exception cref="FlagException">The command line is invalid. The message is pflag's.</exception>
    public FlagValues Read(IReadOnlyList<string> arguments, string program)
    {
        var values = new FlagValues();
        var parser = new FlagSet { StopsAtFirstArgument = true };
        foreach (var flag in flags)
        {
            parser.Add(new Collected(flag, values) { IsHidden = flag.Hidden });
        }

        try
        {
            if (parser.Parse(arguments).Count > 0)
            {
                throw new FlagException($"\"{program}\" accepts no arguments.", pointsToHelp: true);
            }
        }
        catch (HelpException)
        {
            values.Add("help", "true");
        }
        catch (UsageException e)
        {
            throw new FlagException(e.Message, pointsToHelp: true);
        }

        return values;
    }

    /// <summary>Checks each value of a flag, and adds it to those of the command line.</summary>
    private sealed class Collected(DaemonFlag flag, FlagValues values)
        : Flag(flag.Name, flag.Short, flag.Kind == FlagKind.Bool ? "" : "value", flag.Help)
    {
        protected override void Read(string text)
        {
            if (flag.FindError(text) is { } error)
            {
                throw new FormatException(error);
            }

            values.Add(flag.Name, text);
        }
    }
}
