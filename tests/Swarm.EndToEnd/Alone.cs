namespace Swarm.EndToEnd;

/// <summary>
/// Tests that other nodes on this machine would disturb. A starting node copies all mounts, which keeps a test's disk busy. It
/// also changes what a test finds left over, and takes processor time that a chaos run would miss.
/// </summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
