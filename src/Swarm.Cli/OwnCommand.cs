using Swarm.Api.Client;

namespace Swarm.Cli;

/// <summary>A command that docker's client does not have, such as lab.</summary>
/// <param name="Run">
/// Receives the arguments from the command's name on, and a function that connects to the engine of the global options,
/// or to the given address. Returns the exit status.
/// </param>
public sealed record OwnCommand(string Name, string Summary, Func<IReadOnlyList<string>, Func<string?, EngineClient>, Task<int>> Run)
{
    /// <summary>Whether the help lists it at the top, under "Main Commands".</summary>
    public bool IsOfLab { get; init; }

    /// <summary>Describes the command for its manual pages and for completion; <c>null</c> if it has none.</summary>
    public Func<CommandManual>? Manual { get; init; }

    /// <summary>Returns the values that completion offers after some words, which begin with the command's name.</summary>
    public Func<IReadOnlyList<string>, IEnumerable<string>> Values { get; init; } = static _ => [];
}
