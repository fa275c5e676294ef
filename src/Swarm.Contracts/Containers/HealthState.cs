using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace Swarm.Engine.Containers.Wire;

/// <summary>State.Health of the Engine API.</summary>
public sealed record HealthState
{
    public const string Starting = "starting",
        Healthy = "healthy",
        Unhealthy = "unhealthy";

    /// <summary>Number of probes in the log.</summary>
    public const int MaximumLog = 5;

    public string Status { get; set; } = Starting;

    /// <summary>Number of consecutive failures.</summary>
    public int FailingStreak { get; set; }

    /// <summary>Oldest first.</summary>
    public ImmutableArray<HealthProbe> Log { get; set; } = [];

    /// <summary>Returns the state after another probe.</summary>
    /// <param name="forgiving">Whether a failure does not count, as in the start period.</param>
    public HealthState After(HealthProbe probe, int retries, bool forgiving)
    {
        ImmutableArray<HealthProbe> log = [.. Log.TakeLast(MaximumLog - 1), probe];
        if (probe.ExitCode == 0)
        {
            return new HealthState { Status = Healthy, Log = log };
        }

        if (forgiving)
        {
            return this with { Log = log };
        }

        return new HealthState
        {
            Status = FailingStreak + 1 >= retries ? Unhealthy : Status,
            FailingStreak = FailingStreak + 1,
            Log = log,
        };
    }
}

/// <summary>The result of a probe.</summary>
/// <param name="ExitCode">0 if healthy; -1 if the probe could not be run or timed out.</param>
/// <param name="Output">The first 4096 bytes of the output.</param>
public sealed record HealthProbe(
    [property: JsonPropertyName("Start"), JsonConverter(typeof(GoTime))] DateTimeOffset Start,
    [property: JsonPropertyName("End"), JsonConverter(typeof(GoTime))] DateTimeOffset End,
    int ExitCode,
    string Output
);
