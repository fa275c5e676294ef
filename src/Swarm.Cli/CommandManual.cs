namespace Swarm.Cli;

/// <summary>What the help and the manual page of a command say.</summary>
/// <param name="Arguments">The words of the synopsis after the command's name.</param>
public sealed record CommandManual(
    string Name,
    string Summary,
    string Arguments,
    IReadOnlyList<(string Name, string Text)> Options,
    IReadOnlyList<CommandManual> Commands
)
{
    /// <summary>The heading under which the parent's help lists the command; <c>null</c> for "Commands".</summary>
    public string? Section { get; init; }

    /// <summary>All command lines that select the command.</summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];

    /// <summary>The arguments that have a description.</summary>
    public IReadOnlyList<(string Name, string Text)> Parameters { get; init; } = [];

    /// <summary>Complete command lines.</summary>
    public IReadOnlyList<string> Examples { get; init; } = [];
}
