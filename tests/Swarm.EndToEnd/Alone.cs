namespace Swarm.EndToEnd;

/// <summary>
/// Tests that judge a time: an upper bound, a rate, or the verdict of a chaos run, which is unknown on a busy machine. They run one
/// after another and with nothing beside them, so they cost the most. Other tests wait for conditions, and look only at their own lab.
/// </summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
