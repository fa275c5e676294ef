namespace Swarm.Chaos.Scenarios;

/// <summary>A scenario file is invalid. The message is meant for the user and names the file and line.</summary>
public sealed class ScenarioException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The name and the seed of the scenario, if the file could be read that far.</summary>
    public (string Name, long Seed)? Scenario { get; init; }
}
