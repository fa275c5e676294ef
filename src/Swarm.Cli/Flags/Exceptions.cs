namespace Swarm.Cli.Flags;

/// <summary>An invalid command line. The message is followed by the command's usage.</summary>
public sealed class UsageException(string message) : Exception(message);

/// <summary>The command line contains --help.</summary>
public sealed class HelpException : Exception;

/// <summary>A failure that is reported to the user as its message alone.</summary>
public sealed class CommandException(string message, int status = 1) : Exception(message)
{
    public int Status { get; } = status;
}
