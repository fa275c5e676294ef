namespace Swarm.Api.Wire;

/// <summary>Whether nodes limit the logs of tasks, and remove unused images of tasks from a disk that is nearly full.</summary>
/// <param name="Policy">"on" or "off".</param>
public sealed record CleanupPolicy(string Policy);
