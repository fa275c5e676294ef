using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Recovering;

/// <param name="From">When the application began to work again, or <c>null</c> if it did not.</param>
/// <param name="Problems">The tasks that do not run, or else the requests that fail.</param>
internal sealed record Proof(DateTimeOffset? From, IReadOnlyList<string> Problems)
{
    public IReadOnlyList<SteadyPeriod> Periods { get; init; } = [];

    /// <summary>Since when all tasks have run, if there was no recovery.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>The steady calls that have stopped, and did not have to return.</summary>
    public IReadOnlyList<SilentCall> Silent { get; init; } = [];

    /// <summary>Those that had to. The responses are good since <see cref="From"/>, so the data can still be judged.</summary>
    public IReadOnlyList<SilentCall> Unreturned { get; init; } = [];

    /// <summary>Indicates steady wrong responses, which a busy machine does not excuse.</summary>
    public bool IsCertain { get; init; }

    /// <summary>Indicates that the wait has ended early, because another violation was certain.</summary>
    public bool IsAbandoned { get; init; }
}

internal sealed record ProofOptions
{
    /// <summary>Whether the steady calls of the baseline must return. Another version of the application may not make them.</summary>
    public bool DemandsCalls { get; init; } = true;

    /// <summary>Is told what the wait is for.</summary>
    public Action<string> Say { get; init; } = static _ => { };

    public Func<SilentCall, string> Describe { get; init; } = static silent => $"{silent.Call}";

    /// <summary>Returns whether the recovery no longer matters.</summary>
    public Func<CancellationToken, Task<bool>> IsDecidedAsync { get; init; } = static _ => Task.FromResult(false);
}
