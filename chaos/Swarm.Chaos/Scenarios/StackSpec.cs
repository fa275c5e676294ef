using Swarm.Chaos.Probes;
using Swarm.Chaos.Stores;
using Swarm.Compose.Conversion;

namespace Swarm.Chaos.Scenarios;

/// <summary>The application that a run tests.</summary>
public sealed record StackSpec
{
    /// <summary>The compose files as the scenario names them.</summary>
    public required string File { get; init; }

    /// <summary>The content of the compose file.</summary>
    public required Stack Content { get; init; }

    /// <summary>Image archives, as absolute paths.</summary>
    public IReadOnlyList<string> Images { get; init; } = [];
    public required IReadOnlyList<ProbeSpec> Probes { get; init; }

    /// <summary>Commands that judge the application in the end.</summary>
    public IReadOnlyList<CommandSpec> Invariants { get; init; } = [];

    /// <summary>The first of <see cref="Invariants"/>. <c>null</c> for none.</summary>
    public CommandSpec? Invariant
    {
        get => Invariants.FirstOrDefault();
        init => Invariants = value is null ? [] : [value];
    }

    /// <summary>Commands that prepare the application once its tasks run.</summary>
    public IReadOnlyList<CommandSpec> Setup { get; init; } = [];

    public IReadOnlyList<StoreSpec> Stores { get; init; } = [];

    public TestSpec? Tests { get; init; }

    /// <summary>The services that are meant to crash and restart when another one fails.</summary>
    public IReadOnlyList<string> MayExit { get; init; } = [];

    /// <summary>What the scenario itself says that it does not test.</summary>
    internal IReadOnlyList<string> LeftOut { get; init; } = [];

    /// <summary>Indicates generated probes and workloads. Those that fail without a fault are dropped.</summary>
    public bool IsGuessed { get; init; }

    /// <summary>The time that the application may take to become healthy before the first fault.</summary>
    public required TimeSpan Start { get; init; }
}

/// <summary>A team's own tests, which run on this machine.</summary>
/// <param name="CountsDuring">Whether they must also pass during a fault.</param>
/// <param name="Grace">How long they may still fail after a recovery. <c>null</c> if the user has not said so.</param>
public sealed record TestSpec(CommandSpec Command, bool CountsDuring, TimeSpan? Grace)
{
    /// <summary>When their failure after a recovery is final, unless the grace is longer. <c>null</c> for `converge`.</summary>
    public TimeSpan? Patience { get; init; }
}
